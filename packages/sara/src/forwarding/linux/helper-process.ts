import { execFile, spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';

/**
 * Starts a shell command that takes orders from us. It ends when this process does, also after SIGKILL, and not before: it ignores the signals that a
 * terminal or systemd send to all processes at once.
 */
export function startHelper(command: string, ...args: readonly string[]): ChildProcessWithoutNullStreams {
  const helper = spawn('sh', ['-c', `trap "" INT TERM HUP; ${command}`, ...args]);
  helper.stdin.on('error', () => undefined); // it has ended, which its 'exit' tells
  return helper;
}

/** Runs `ip` of iproute2. @returns what it prints @throws Error with what it says */
export function ip(...args: readonly string[]): Promise<string> {
  return run('ip', ...args);
}

/** Runs a program to its end. @returns what it prints @throws Error with what it says */
export function run(program: string, ...args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { maxBuffer: Infinity }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else
        reject(
          new Error(`${program} ${args.join(' ')}: ${stderr.trim() || error.message}`, { cause: error }),
        );
    });
  });
}
