import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import * as z from 'zod';

const packageFile = createRequire(import.meta.url).resolve('#package.json');
const launcher = join(dirname(packageFile), 'bin/rserpool.js');
const memberProgram = join(dirname(packageFile), 'dist/bundle/demo-member.js');

/** A module to import into a process that shall obey {@link DemoProcess.tell}. */
const unpluggable = pathToFileURL(join(dirname(packageFile), 'dist/bundle/unpluggable.js')).href;

/** Windows has no signals: `child.kill` ends the child at once, or throws. Standard input carries them there. */
const hasSignals = process.platform !== 'win32';

/** Each process of the demo prints one JSON object per line, with the name of an event. */
const eventSchema = z.looseObject({ event: z.string() });
export type DemoEvent = z.infer<typeof eventSchema>;

interface Program {
  readonly path: string;
  /** Beside those of this process. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** Runs an `rserpool` command with `--json` in a child process, which exits when this process does. */
export class DemoProcess extends EventEmitter<{ event: [event: DemoEvent] }> {
  readonly name: string;
  /** Resolves with its exit code, or with null if a signal ended it. */
  readonly exited: Promise<number | null>;
  readonly #child: Subprocess;
  readonly #last = new Map<string, DemoEvent>();

  /** @param nodeOptions command line options of Node.js */
  constructor(
    name: string,
    commandLine: readonly string[],
    nodeOptions: readonly string[] = [],
    { path, variables }: Program = { path: launcher },
  ) {
    super();
    this.name = name;
    const node = hasSignals ? nodeOptions : [...nodeOptions, '--import', unpluggable];
    const options = path === launcher ? ['--json', '--until-stdin-ends', '--log-level', 'warn'] : [];
    // Detached, so that Ctrl-C reaches only this process, which then stops its children in the right order.
    this.#child = new Subprocess([process.execPath, ...node, path, ...commandLine, ...options], {
      env: { ...process.env, ...variables },
      detached: true,
      keptLines: 30,
      onLine: (line, from) => {
        if (from === 'stdout') this.#onLine(line);
      },
    });
    this.exited = this.#child.ended.then(({ code }) => code);
  }

  /** Runs demo-member.ts instead of a command. Its name is on its command line, for people who list processes. */
  static member(name: string, variables: Readonly<Record<string, string>>): DemoProcess {
    return new DemoProcess(name, [name], ['--import', unpluggable], { path: memberProgram, variables });
  }

  /** 0 if it did not start. */
  get pid(): number {
    return this.#child.pid;
  }

  get running(): boolean {
    return this.#child.isRunning;
  }

  /** The last lines of its standard error. */
  get errors(): string {
    return this.#child.stderr.items.join('\n');
  }

  /** The latest event with this name. */
  last(event: string): DemoEvent | undefined {
    return this.#last.get(event);
  }

  /** Returns the latest event with this name, or waits for the first one. @throws Error if the process ends first */
  async waitFor(event: string, signal: AbortSignal): Promise<DemoEvent> {
    const latest = this.#last.get(event);
    if (latest !== undefined) return latest;
    signal.throwIfAborted();
    const waiting = new AbortController();
    const next = new Promise<DemoEvent>((resolve, reject) => {
      this.on('event', (received) => {
        if (received.event === event) resolve(received);
      });
      signal.addEventListener('abort', () => reject(abortError(signal)), { signal: waiting.signal });
      void this.exited.then(() => {
        reject(new Error(`${this.name} ended without '${event}': ${this.errors.trim()}`));
      });
    });
    return await next.finally(() => waiting.abort());
  }

  kill(signal: NodeJS.Signals): void {
    if (!this.running) return;
    if (hasSignals || signal === 'SIGKILL') this.#child.kill(signal);
    else if (signal === 'SIGINT' || signal === 'SIGTERM')
      this.#child.endInput(); // --until-stdin-ends
    else this.tell(signal);
  }

  /** Lets it do to itself what the signal would do: see unpluggable.ts. */
  tell(signal: NodeJS.Signals): void {
    void this.#child.write(`${signal}\n`);
  }

  /** Shuts it down gracefully, and kills it after `limitMs`. Resolves like {@link exited}. */
  async end(signal: 'SIGTERM' | 'SIGINT', limitMs: number): Promise<number | null> {
    this.kill(signal);
    const limit = setTimeout(() => this.kill('SIGKILL'), limitMs);
    return this.exited.finally(() => clearTimeout(limit));
  }

  #onLine(line: string): void {
    let event: DemoEvent;
    try {
      event = eventSchema.parse(JSON.parse(line));
    } catch {
      return; // the process was killed while it wrote this line
    }
    this.#last.set(event.event, event);
    this.emit('event', event);
  }
}

function abortError(signal: AbortSignal): Error {
  return signal.reason instanceof Error ? signal.reason : new Error('interrupted');
}
