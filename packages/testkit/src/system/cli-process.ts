import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';

const launcher = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
const running = new Set<CliProcess>();

export interface CliEnd {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CliProcessOptions {
  readonly nodeOptions?: readonly string[];
  /** A command that runs the process, such as `ip netns exec NAME`. */
  readonly within?: readonly string[];
  /** A program to run instead of the command. */
  readonly program?: string;
  /** Gets each line of its output as it arrives. */
  readonly onLine?: (line: string) => void;
}

/** A real `rserpool` process, which runs the built command. Its standard input stays open until `endInput`. */
export class CliProcess {
  readonly #child: Subprocess;

  constructor(
    args: readonly string[],
    { nodeOptions = [], within = [], program = launcher, onLine }: CliProcessOptions = {},
  ) {
    this.#child = new Subprocess([...within, process.execPath, ...nodeOptions, program, ...args], { onLine });
    running.add(this);
    void this.#child.ended.then(() => running.delete(this));
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** The signal that has ended it. */
  get signal(): NodeJS.Signals | null {
    return this.#child.signal;
  }

  get stdout(): string {
    return this.#child.stdout.items.join('\n');
  }

  get stderr(): string {
    return this.#child.stderr.items.join('\n');
  }

  input(text: string | Uint8Array): void {
    void this.#child.write(text);
  }

  /** Writes, and waits until the process has read it. */
  inputRead(bytes: Uint8Array): Promise<void> {
    return this.#child.write(bytes);
  }

  endInput(): void {
    this.#child.endInput();
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Closes our end of its standard output, so that the process gets EPIPE. */
  closeOutput(): void {
    this.#child.closeOutput();
  }

  /** The first line that contains the text. Waits for it if necessary. */
  line(text: string, from: 'stdout' | 'stderr' = 'stdout'): Promise<string> {
    return this.#child[from]
      .find((line) => line.includes(text))
      .catch((cause: unknown) => {
        throw new Error(`ended without '${text}': ${this.stdout}\n${this.stderr}`, { cause });
      });
  }

  /** The first JSON object on standard output with this event. */
  async event(name: string): Promise<Record<string, unknown>> {
    return JSON.parse(await this.line(`"event":"${name}"`)) as Record<string, unknown>;
  }

  async end(): Promise<CliEnd> {
    const { code } = await this.#child.ended;
    return { code, stdout: this.stdout, stderr: this.stderr };
  }
}

/** Runs a command to its end. */
export function runCli(args: readonly string[], input: string | Uint8Array = ''): Promise<CliEnd> {
  const process = new CliProcess(args);
  process.input(input);
  process.endInput();
  return process.end();
}

/** Kills processes that a test has left running. */
export async function endAll(): Promise<void> {
  await Promise.all(
    [...running].map((process) => {
      process.kill('SIGKILL');
      return process.end();
    }),
  );
}

/** A registrar on free ports of 127.0.0.1, ready to serve. */
export async function startRegistrar(
  ...options: readonly string[]
): Promise<{ process: CliProcess; asap: string; enrp: string; http: string; registrarId: number }> {
  const process = new CliProcess([
    'registrar',
    ...['--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0', '--http', '127.0.0.1:0', '--json'],
    ...options,
  ]);
  const ready = await process.event('ready');
  const { asap, enrp, http, registrarId } = ready;
  return {
    process,
    asap: String(asap),
    enrp: String(enrp),
    http: `http://${String(http)}`,
    registrarId: Number(registrarId),
  };
}
