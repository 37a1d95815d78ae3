import type { Writable } from 'node:stream';
import { startProcess } from '@rserpool/runtime/child-process';

/** Time between SIGTERM and SIGKILL. */
export const graceMs = 2_000;
const restartMs = 1_000;

/** No process gets SIGTERM twice, which would end its cleaning up. A job can start processes while they are killed, so it looks again. */
const script = `
while read -r line; do groups=\${line%/*} unwarned=\${line#*/}; done
look() { pids=$(grep -slaF "$1" /proc/[0-9]*/environ | cut -d/ -f3); [ -n "$pids" ]; }
hasGroup() { for group in $groups; do kill -0 "-$group" && return; done; false; }
look "$1"
for group in $unwarned; do kill -TERM "-$group"; done
for pid in $pids; do
  case " $groups " in *" $(sed 's/.*) //' /proc/$pid/stat | cut -d' ' -f3) "*) ;; *) kill -TERM $pid ;; esac
done
for _ in 1 2 3 4 5; do hasGroup || look "$1" || break; sleep ${graceMs / 5_000}; done
for group in $groups; do kill -KILL "-$group"; done
for _ in 1 2 3 4 5; do look "$1" || break; kill -KILL $pids; done
rm -rf "$2" || { [ ! -h "$2" ] && chmod -R u+rwX "$2" && rm -rf "$2"; }`;

/**
 * Starts a process that waits until the element is gone, and then ends its jobs and removes its folder. An element does that itself when it
 * exits, but it cannot catch SIGKILL.
 * @param mark in the environment of all processes of jobs
 * @param onKilled the keeper has died, and another one will start
 * @returns tells it the process groups of the jobs, and those that have not got SIGTERM
 */
export function startKeeper(
  mark: string,
  folder: string,
  onKilled: () => void,
): (groups: string, unwarned: string) => void {
  let input: Writable | null = null;
  let lastLine = '';
  const startLater = (): void => void setTimeout(start, restartMs).unref();
  const start = (): void => {
    startProcess('/bin/sh', ['-c', script, 'rserpool-keeper', mark, folder], {
      stdio: ['pipe', 'ignore', 'ignore', 2], // while it holds our standard error, an ssh waits for it
      detached: true, // Ctrl-C must not reach it
    }).then((keeper) => {
      keeper.once('exit', onKilled).once('exit', startLater).unref();
      input = keeper.stdin;
      input?.write(lastLine);
    }, startLater); // meanwhile, only a SIGKILL of the element leaves jobs behind
  };
  start();
  return (groups, unwarned) => {
    lastLine = `${groups}/${unwarned}\n`;
    input?.write(lastLine);
  };
}
