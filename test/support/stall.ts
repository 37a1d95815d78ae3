// Runs a command, and stops some of its processes for a second now and then, as a busy machine does. It needs Linux.
//   node test/support/stall.ts npx vitest run --mode system packages/jobs
import { spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const stallMs = 1_000;
const maxPauseMs = 1_000;

const [program = 'false', ...args] = process.argv.slice(2);
const command = spawn(program, args, { stdio: 'inherit' });
const isRunning = (): boolean => command.exitCode === null && command.signalCode === null;
// Ctrl+C reaches the command too, which must not be left stopped.
process.on('SIGINT', () => undefined);
process.on('SIGTERM', () => command.kill());

/** Does nothing if the process has ended meanwhile. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

function descendantsOf(pid: number): number[] {
  const threads = attempt(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  return threads
    .flatMap(
      (id) => attempt(() => readFileSync(`/proc/${pid}/task/${id}/children`, 'utf8').match(/\d+/g)) ?? [],
    )
    .flatMap((child) => [Number(child), ...descendantsOf(Number(child))]);
}

/** A test has stopped it, so it must not be continued here. */
function isStopped(pid: number): boolean {
  return attempt(() => readFileSync(`/proc/${pid}/status`, 'utf8').includes('State:\tT')) ?? true;
}

let stalls = 0;
while (isRunning()) {
  await sleep(Math.random() * maxPauseMs);
  const victims = descendantsOf(process.pid).filter((pid) => Math.random() < 0.5 && !isStopped(pid));
  for (const pid of victims) attempt(() => process.kill(pid, 'SIGSTOP'));
  await sleep(stallMs);
  for (const pid of victims) attempt(() => process.kill(pid, 'SIGCONT'));
  stalls += victims.length;
}
console.log(`processes were stopped ${stalls} times`);
process.exitCode = stalls > 0 ? (command.exitCode ?? 1) : 1;
