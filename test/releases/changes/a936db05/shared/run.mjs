import { spawnSync } from 'node:child_process';

/** Runs jobs on this computer. */
export function runHere(...words) {
  const command = [process.argv[2], 'run', '-S', ':', '-k', ...words];
  const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' });
  return { status, stdout };
}

/** Shell code for the process of a job's machine, which is the parent of the job's parent. */
export const machine = "$(awk '/^PPid/ { print $2 }' /proc/$PPID/status)";
