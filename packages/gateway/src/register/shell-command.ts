import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { startProcess } from '@rserpool/runtime/child-process';

/** Of a long output, the start and the end are kept: a program's own error tends to come first, and an interpreter's last. */
const headLength = 60;
const tailLength = 80;
const keptLength = 4_096;

/**
 * Runs a shell command. All its processes are killed when the signal is aborted, or when this process exits.
 * @returns what it has printed
 * @throws Error whose message continues "the command": its exit code or signal, and its error output, or else its other output
 */
export async function runCommand(
  command: string,
  signal: AbortSignal,
  variables: Readonly<Record<string, string>> = {},
): Promise<string> {
  // In a process group of its own, so that all of a pipeline that hangs can be ended.
  const detached = process.platform !== 'win32';
  const env = { ...process.env, ...variables };
  const child = await startProcess(command, [], {
    shell: true,
    detached,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  }).catch((cause: unknown) => {
    throw new Error(`could not start: ${String(cause)}`, { cause });
  });
  const printed = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.setEncoding('utf8').on('data', (text: string) => {
      const all = printed[name] + text;
      printed[name] = all.length > 2 * keptLength ? all.slice(0, keptLength) + all.slice(-keptLength) : all;
    });
  }
  const failure = (what: string): Error => {
    const output = oneLine(printed.stderr) || oneLine(printed.stdout);
    return new Error(output === '' ? what : `${what}: ${output}`);
  };
  const kill = (): void => {
    child.stdout?.destroy();
    child.stderr?.destroy();
    try {
      if (child.pid !== undefined) process.kill(detached ? -child.pid : child.pid, 'SIGKILL');
    } catch {
      // The group has ended, and a process outside it has kept the output open.
    }
  };
  process.once('exit', kill);
  try {
    await once(child, 'close', { signal });
  } catch {
    kill();
    throw failure('did not end in time');
  } finally {
    process.off('exit', kill);
  }
  if (child.exitCode === 0) return printed.stdout;
  throw failure(
    child.exitCode === null ? `was ended by ${child.signalCode}` : `failed (exit code ${child.exitCode})`,
  );
}

function oneLine(output: string): string {
  const text = stripVTControlCharacters(output)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  return text.length > headLength + tailLength
    ? `${text.slice(0, headLength)}…${text.slice(-tailLength)}`
    : text;
}
