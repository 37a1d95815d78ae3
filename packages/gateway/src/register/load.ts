import { cpus, freemem, totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@rserpool/runtime';
import { runCommand } from './shell-command.ts';

/** Measures a load from 0 to 1. */
export type LoadSource = () => Promise<number>;

const commandTimeoutMs = 5_000;
const maxOutputLength = 200;
/** CPU time is counted in ticks of 10 ms, so a shorter sample would be mostly noise. */
const minSampleMs = 200;

/** The part of all CPUs that was busy since the last measurement, or the part of the memory in use. */
export function machineLoad(kind: 'cpu' | 'memory'): LoadSource {
  if (kind === 'memory') return () => Promise.resolve(1 - freemem() / totalmem());
  let last = cpuTimes();
  return async () => {
    await sleep(minSampleMs);
    const before = last;
    last = cpuTimes();
    const load = (last.busyMs - before.busyMs) / (last.allMs - before.allMs);
    if (load >= 0 && load <= 1) return load;
    throw new Error('the system reports no usable CPU times');
  };
}

function cpuTimes(): { readonly busyMs: number; readonly allMs: number } {
  let busyMs = 0;
  let idleMs = 0;
  for (const { times } of cpus()) {
    busyMs += times.user + times.nice + times.sys + times.irq;
    idleMs += times.idle;
  }
  return { busyMs, allMs: busyMs + idleMs };
}

/** The load that a shell command prints. */
export function commandLoad(command: string): LoadSource {
  return async () => parseLoad(await outputOf(command));
}

/** The number of sessions that a shell command prints. */
export function commandSessions(command: string): () => Promise<number> {
  return async () => {
    const text = (await outputOf(command)).trim();
    if (/^\d{1,15}$/.test(text)) return Number(text);
    throw new Error(`expected a whole number of sessions, got ${JSON.stringify(text)}`);
  };
}

async function outputOf(command: string): Promise<string> {
  const output = await runCommand(command, AbortSignal.timeout(commandTimeoutMs)).catch((cause: unknown) => {
    throw new Error(`the command ${messageOf(cause)}`, { cause });
  });
  return output.slice(0, maxOutputLength);
}

/** Reads `0.25`, `25%` or `5/20`. A bare 25 is refused: if it meant percent, 1 would be ambiguous. */
export function parseLoad(text: string): number {
  const number = String.raw`(\d*\.?\d+(?:e[-+]?\d+)?)`;
  const form = new RegExp(`^${number}\\s*(?:(%)|/\\s*${number})?$`, 'i');
  // Many locales print a decimal comma. In a ratio it could as well separate thousands.
  const plain = text.includes('/') ? text : text.replace(',', '.');
  const [, amount, percent, capacity] = form.exec(plain.trim()) ?? [];
  const whole = percent === undefined ? capacity : 100;
  const load = whole === undefined ? Number(amount) : Math.min(1, Number(amount) / Number(whole));
  if (load <= 1) return load;
  throw new Error(`expected a load such as 0.25, 25% or 5/20, got ${JSON.stringify(text.trim())}`);
}
