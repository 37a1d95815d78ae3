import type { ChildProcess, Serializable, SpawnOptions } from 'node:child_process';
import { createInterface } from 'node:readline';
import { messageOf } from '../message-of.ts';
import { beginProcess } from './child-process.ts';
import { ProcessOutput } from './process-output.ts';

type OutputName = 'stdout' | 'stderr';

export interface SubprocessOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'detached'> {
  /** What errors call it. Default: its command line. */
  readonly name?: string;
  /** Default: a pipe, which stays open until {@link Subprocess.endInput}. */
  readonly stdin?: 'pipe' | 'ignore';
  /** Default: a pipe, whose lines arrive in {@link Subprocess.stdout}. */
  readonly stdout?: 'inherit' | 'ignore';
  readonly stderr?: 'inherit' | 'ignore';
  /** Opens Node's channel for `process.send`, as `fork` does. */
  readonly ipc?: boolean;
  /** How many of the latest lines each output keeps. Default: all. */
  readonly keptLines?: number;
  readonly onLine?: ((line: string, from: OutputName) => void) | undefined;
  readonly onMessage?: (message: unknown) => void;
  /** Gets both outputs as they arrive, also text without an end of line. */
  readonly onText?: (text: string) => void;
}

/** How a process has ended. Both fields are null if it could not start. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

const running = new Set<Subprocess>();
process.once('exit', () => running.forEach((child) => child.kill('SIGKILL')));

/**
 * Starts a child process and watches it, for the demos, measurements, benchmarks and tests. Waiting for its output fails when it has
 * ended, and it is killed when this process exits.
 */
export class Subprocess<Message = unknown> {
  readonly stdout: ProcessOutput<string>;
  /** Also has the reason if the process could not start. */
  readonly stderr: ProcessOutput<string>;
  /** What it has passed to `process.send`. */
  readonly messages = new ProcessOutput<Message>();
  /** Resolves after its last line of output. */
  readonly ended: Promise<Exit>;
  /** Missing if it could not start. */
  readonly #child: ChildProcess | undefined;
  #hasDisconnected = false;

  constructor(command: readonly string[], options: SubprocessOptions = {}) {
    const [program = '', ...args] = command;
    const { cwd, env, detached, stdin = 'pipe', stdout = 'pipe', stderr = 'pipe' } = options;
    this.stdout = new ProcessOutput(options.keptLines);
    this.stderr = new ProcessOutput(options.keptLines);
    const { child, started } = beginProcess(program, args, {
      ...{ cwd, env, detached, windowsHide: true },
      stdio: [stdin, stdout, stderr, ...(options.ipc === true ? ['ipc' as const] : [])],
    });
    this.#child = child;
    running.add(this);
    child?.on('error', (error) => this.stderr.add(error.message));
    child?.on('message', (message) => {
      options.onMessage?.(message);
      this.messages.add(message as Message);
    });
    this.#readLines('stdout', options);
    this.#readLines('stderr', options);
    this.ended = this.#watchEnd(options.name ?? command.join(' '), started);
  }

  /** 0 if it could not start. */
  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** The signal that has ended it. */
  get signal(): NodeJS.Signals | null {
    return this.#child?.signalCode ?? null;
  }

  /** Writes to its standard input. Resolves when the pipe has taken the data. */
  write(data: string | Uint8Array): Promise<void> {
    const stdin = this.#child?.stdin ?? null;
    return new Promise((resolve) => (stdin === null ? resolve() : stdin.write(data, () => resolve())));
  }

  endInput(): void {
    this.#child?.stdin?.end();
  }

  /** Closes our end of its standard output, so that it gets EPIPE. */
  closeOutput(): void {
    this.#child?.stdout?.destroy();
  }

  send(message: Serializable): void {
    this.#child?.send(message);
  }

  /** Closes the channel for messages, so that a process which waits for nothing else ends by itself. */
  disconnect(): void {
    if (this.#child?.connected !== true) return;
    this.#hasDisconnected = true;
    this.#child.disconnect();
  }

  kill(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /** Sends a signal, and waits until the process has ended. */
  stop(signal: NodeJS.Signals): Promise<Exit> {
    this.kill(signal);
    return this.ended;
  }

  #readLines(from: OutputName, { onLine, onText }: SubprocessOptions): void {
    const input = this.#child?.[from]?.setEncoding('utf8');
    if (input === undefined) return;
    if (onText !== undefined) input.on('data', onText);
    createInterface({ input }).on('line', (line) => {
      this[from].add(line);
      onLine?.(line, from);
    });
  }

  async #watchEnd(name: string, started: Promise<ChildProcess>): Promise<Exit> {
    try {
      const child = await started;
      // Node never emits 'close' once the parent has disconnected, so that case ends with 'exit'.
      await new Promise((resolve) => {
        child.once('close', resolve);
        child.once('exit', () => {
          if (this.#hasDisconnected) resolve(undefined);
        });
      });
    } catch (thrown) {
      this.stderr.add(messageOf(thrown));
    }
    running.delete(this);
    const exit = { code: this.#child?.exitCode ?? null, signal: this.signal };
    const error = (): Error => {
      const lastLines = [...this.stdout.items.slice(-20), ...this.stderr.items.slice(-20)].join('\n');
      const how = exit.signal ?? (exit.code === null ? 'it could not start' : `exit code ${exit.code}`);
      return new Error(`${name} has ended (${how})${lastLines === '' ? '' : `: ${lastLines}`}`);
    };
    for (const output of [this.stdout, this.stderr, this.messages]) output.close(error);
    return exit;
  }
}
