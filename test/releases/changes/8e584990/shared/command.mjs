import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

export const start = (line) =>
  spawn(process.execPath, [process.argv[2], ...line.split(' ')], { stdio: ['ignore', 'pipe', 'ignore'] });

/** Waits until the state of the dispatcher with this HTTP port fulfils the condition. */
export async function untilState(port, holds) {
  const read = async () => (await fetch(`http://127.0.0.1:${port}/state`)).json();
  while (!(await read().then(holds, () => false))) await sleep(100);
}
