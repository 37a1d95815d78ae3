import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';

/** A job can start processes while they are killed, so it looks again. */
const script = `
while read -r line; do groups=$line; done
for group in $groups; do kill -KILL "-$group"; done
for _ in 1 2 3 4 5; do
  pids=$(grep -slaF "$1" /proc/[0-9]*/environ | cut -d/ -f3)
  [ -n "$pids" ] || break
  kill -KILL $pids
done
rm -rf "$2" || { [ ! -h "$2" ] && chmod -R u+rwX "$2" && rm -rf "$2"; }`;

/**
 * Starts a process that waits until the element is gone, however that happened, and then ends its jobs and removes its folder. The element
 * cannot do that itself, because nobody can catch SIGKILL.
 * @param mark in the environment of all processes of jobs
 * @returns tells it the process groups of the jobs, for systems without /proc and processes that have cleared their environment
 */
export function startKeeper(mark: string, folder: string): (groups: readonly number[]) => void {
  let input: Writable | undefined;
  const start = (): void => {
    const keeper = spawn('/bin/sh', ['-c', script, 'rserpool-keeper', mark, folder], {
      stdio: ['pipe', 'ignore', 'ignore', 2], // while it holds our standard error, an ssh waits for it
      detached: true, // Ctrl-C must not reach it
    });
    keeper.unref();
    input = keeper.stdin?.on('error', () => undefined); // it was killed
    keeper.on('error', () => undefined); // the element runs without one, and only SIGKILL leaves jobs behind
    keeper.on('exit', () => setTimeout(start, 1_000).unref());
  };
  start();
  return (groups) => void input?.write(`${groups.join(' ')}\n`);
}
