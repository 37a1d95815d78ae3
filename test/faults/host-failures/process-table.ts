// Reads /proc. The sweep has its own PID namespace, so the table has only the processes of one row.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

/** A process or a descriptor can vanish between its listing and the next look at it. */
export function unlessGone<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

/** Parents come before their children. Zombies are left out. */
export function descendantsOf(pid: number): readonly number[] {
  const processes = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      const stat = unlessGone(() => readFileSync(`/proc/${name}/stat`, 'utf8'));
      const [state, parent] = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
      return state === undefined || state === 'Z' ? [] : [{ pid: Number(name), parent: Number(parent) }];
    });
  const below = (ancestor: number): number[] =>
    processes
      .filter(({ parent }) => parent === ancestor)
      .flatMap((child) => [child.pid, ...below(child.pid)]);
  return below(pid);
}

export function runsNode(pid: number): boolean {
  return unlessGone(() => readlinkSync(`/proc/${pid}/exe`)) === process.execPath;
}

/** The soft limit: every new descriptor must have a lower number. */
export function descriptorLimit(pid: number): number {
  return Number(/^Max open files +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))?.[1]);
}

export function setDescriptorLimit(pid: number, limit: number): void {
  execFileSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`], { stdio: 'pipe' });
}

/** The number that the next descriptor would get. */
export function firstFreeDescriptor(pid: number): number {
  const open = new Set(readdirSync(`/proc/${pid}/fd`).map(Number));
  let free = 0;
  while (open.has(free)) free++;
  return free;
}

/** libuv keeps /dev/null open, and gives that descriptor up for a moment to reject the connections that it cannot accept. */
export function spareDescriptor(pid: number): number | undefined {
  return readdirSync(`/proc/${pid}/fd`)
    .map(Number)
    .sort((one, other) => one - other)
    .find((fd) => fd > 2 && unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) === '/dev/null');
}
