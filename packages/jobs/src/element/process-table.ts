import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';

// What Linux tells about processes (proc(5)). Elsewhere, and for processes that are gone or belong to others, everything is empty.

export const hasProcessTable = existsSync('/proc/self/status');

export const processIds = (): readonly number[] => list('/proc').map(Number).filter(Number.isInteger);

export const environmentOf = (pid: number): readonly string[] => readText(`/proc/${pid}/environ`).split('\0');

export interface Activity {
  /** It runs, or waits for a CPU or a disk. */
  readonly isActive: boolean;
  /** CPU time in hundredths of a second. /proc includes that of children that have ended. */
  readonly ticks: number;
}

interface ProcessState extends Activity {
  readonly isAlive: boolean;
  readonly group: number;
}

export function stateOf(pid: number): ProcessState {
  const stat = readText(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state = '', , group] = fields;
  return {
    isAlive: !['', 'Z', 'X'].includes(state),
    isActive: ['R', 'D'].includes(state),
    group: Number(group),
    ticks: fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0),
  };
}

/** Pages that processes share count once (Pss). That is costly to find out, so resident sizes, which are never smaller, come first. */
export function usesMoreThan(pids: readonly number[], bytes: number): boolean {
  const resident = (pid: number): number => sizeIn(pid, 'status', /^VmRSS:\s*(\d+)/m) ?? 0;
  const proportional = (pid: number): number =>
    sizeIn(pid, 'smaps_rollup', /^Pss:\s*(\d+)/m) ?? resident(pid);
  return [resident, proportional].every((sizeOf) => pids.reduce((sum, pid) => sum + sizeOf(pid), 0) > bytes);
}

function sizeIn(pid: number, file: string, kibibytes: RegExp): number | undefined {
  const found = kibibytes.exec(readText(`/proc/${pid}/${file}`));
  return found === null ? undefined : Number(found[1]) * 1_024;
}

/** The files that a process has open for writing. */
export function filesWrittenBy(pid: number): readonly string[] {
  return list(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      const isWritten = /^flags:\s*\d*[12]$/m.test(readText(`/proc/${pid}/fdinfo/${fd}`));
      return isWritten ? [readlinkSync(`/proc/${pid}/fd/${fd}`)] : [];
    } catch {
      return []; // it has closed the file
    }
  });
}

/** @param pid negative for a group @returns false if there is no such process */
export function kill(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** Empty if there is no such file. */
export function readText(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

function list(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
