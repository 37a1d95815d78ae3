import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

export async function until(holds) {
  while (!(await holds())) await sleep(20);
}

/** Starts the command. `ended` gives its exit code and outputs. */
export function start(...words) {
  const child = spawn(process.execPath, [process.argv[2], ...words]);
  const printed = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (printed[name] += data));
  process.on('exit', () => child.kill('SIGKILL'));
  return {
    child,
    ended: once(child, 'close').then(([exitCode]) => ({ exitCode, ...printed })),
    says: (text) => until(() => (printed.stdout + printed.stderr).includes(text)),
  };
}

export const startRegistrar = () => start('registrar').says('ready');

/** A registrar and a machine. @returns the machine */
export async function startPool() {
  await startRegistrar();
  const machine = start('serve', 'scripting', '--jobs', '1');
  await machine.says(' ready');
  return machine;
}

export const run = (...words) => start('run', ...words).ended;
