// The only module of the product that imports node:child_process; a lint rule keeps it so. Node reports a failed start in three ways:
// it throws (ENOMEM), emits 'error' later (ENOENT, EAGAIN), or does that and returns a child without pipes (EMFILE).
import { spawn, spawnSync } from 'node:child_process';
import type {
  ChildProcess,
  ChildProcessWithoutNullStreams,
  SpawnOptions,
  SpawnOptionsWithoutStdio,
} from 'node:child_process';
import { messageOf } from '../message-of.ts';
import { clearTimeout, setTimeout } from '../real-time.ts';

export interface RunOptions {
  /** Its whole standard input. Default: none. */
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** After this time it gets SIGTERM, and the call fails. Default: no limit. */
  readonly timeoutMs?: number;
}

/** How a program has ended, and all that it has printed. */
export interface ProcessResult {
  /** Null if a signal has ended it. */
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Starts a child process, and resolves after its `spawn` event. Its pipes exist then, and no later error of the child or its pipes
 * (such as EPIPE) is uncaught: its exit says what has happened. Add listeners before the next `await`, so that they miss nothing.
 * @throws Error of Node, with a `code` such as ENOENT or EMFILE, if it cannot start
 */
export function startProcess(
  program: string,
  args: readonly string[],
  options?: SpawnOptionsWithoutStdio,
): Promise<ChildProcessWithoutNullStreams>;
export function startProcess(
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): Promise<ChildProcess>;
export function startProcess(
  program: string,
  args: readonly string[],
  options: SpawnOptions = {},
): Promise<ChildProcess> {
  return beginProcess(program, args, options).started;
}

/** {@link startProcess} for a constructor that needs the process id at once. `child` is missing if `started` is going to reject. */
export function beginProcess(
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): { readonly child: ChildProcess | undefined; readonly started: Promise<ChildProcess> } {
  let running: ChildProcess | undefined;
  const started = new Promise<ChildProcess>((resolve, reject) => {
    const child = spawn(program, args, options);
    child.on('error', reject).once('spawn', () => resolve(child));
    if (child.pid === undefined) return;
    for (const pipe of child.stdio) pipe?.on('error', () => undefined);
    running = child;
  });
  return { child: running, started };
}

/**
 * Runs a program to its end. The caller judges its exit code.
 * @throws Error if it cannot start, or takes longer than `timeoutMs`
 */
export async function runProcess(
  program: string,
  args: readonly string[],
  { input, env, timeoutMs }: RunOptions = {},
): Promise<ProcessResult> {
  const child = await startProcess(program, args, { env });
  const printed = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => (printed[name] += text));
  child.stdin.end(input);
  return new Promise((resolve, reject) => {
    const giveUp = (): void => {
      child.kill();
      child.stdout.destroy();
      child.stderr.destroy();
      reject(new Error(`${program} took more than ${timeoutMs ?? 0} ms`));
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs);
    child.once('close', (exitCode, signal) => {
      clearTimeout(timer);
      resolve({ exitCode, signal, ...printed });
    });
  });
}

/**
 * Runs a program that must succeed.
 * @returns its standard output
 * @throws Error with the command line and the program's standard error, or the reason why it has not run
 */
export async function outputOf(
  program: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<string> {
  const commandLine = [program, ...args].join(' ');
  const result = await runProcess(program, args, options).catch((cause: unknown) => {
    throw new Error(`${commandLine}: ${messageOf(cause)}`, { cause });
  });
  if (result.exitCode === 0) return result.stdout;
  throw new Error(`${commandLine}: ${failureOf(result)}`);
}

/** Why a program has failed: its standard error, or else its signal or exit code. */
export function failureOf({ exitCode, signal, stderr }: ProcessResult): string {
  return stderr.trim() || (exitCode === null ? `ended by ${signal ?? 'a signal'}` : `exit code ${exitCode}`);
}

/** {@link runProcess} that blocks the event loop: for startup, and for `exit` listeners. */
export function runProcessSync(
  program: string,
  args: readonly string[],
  { input, env, timeoutMs }: RunOptions = {},
): ProcessResult {
  const options = { input, env, timeout: timeoutMs, encoding: 'utf8', maxBuffer: Infinity } as const;
  const { error, status, signal, stdout, stderr } = spawnSync(program, args, options);
  // With a status, the error is EPIPE: the program has ended without reading its input.
  if (error !== undefined && status === null) throw error;
  return { exitCode: status, signal, stdout, stderr };
}
