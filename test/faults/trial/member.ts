import { setTimeout as sleep } from 'node:timers/promises';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import type { Party } from './blame.ts';
import { nowMs } from './events.ts';
import type { Memory, TimedReport } from './events.ts';
import type { Journal } from './journal.ts';
import { patienceMs } from './traffic/examiner.ts';

export interface MemberOptions extends Party {
  readonly role: 'registrar' | 'server' | 'machine' | 'front' | 'client' | 'ping';
  readonly journal: Journal;
  /** Those that it serves. */
  readonly pools: readonly string[];
  readonly spawn: (member: Member, onLine: (line: string) => void) => CliProcess;
}

/** What the commands print with `--json`, as far as it matters here. */
type CommandEvent =
  | { readonly event: 'ready'; readonly elementId?: number }
  | { readonly event: 'disconnect'; readonly elementId: number; readonly reason: string }
  | { readonly event: 'open' | 'answer' | 'summary' };

/** Polls until nothing is missing. @throws Error with what is still missing after the limit */
export async function until(
  missing: () => Promise<string | undefined> | string | undefined,
  intervalMs = 100,
  limitMs = patienceMs,
): Promise<void> {
  const endMs = nowMs() + limitMs;
  for (let text = await missing(); text !== undefined; text = await missing()) {
    if (nowMs() > endMs) throw new Error(`after ${limitMs} ms: ${text}`);
    await sleep(intervalMs);
  }
}

/** A process of the trial, which can end and start again. */
export class Member implements Party {
  readonly name: string;
  readonly host: number;
  readonly role: MemberOptions['role'];
  readonly pools: readonly string[];
  /** A registrar gets another identifier when this grows. */
  replacements = 0;
  /** Of its present life. */
  elementIds: number[] = [];
  readonly #options: MemberOptions;
  #process: CliProcess | undefined;
  /** The latest event of each name. */
  #last = new Map<string, unknown>();

  constructor(options: MemberOptions) {
    this.name = options.name;
    this.host = options.host;
    this.role = options.role;
    this.pools = options.pools;
    this.#options = options;
  }

  last(event: string): unknown {
    return this.#last.get(event);
  }

  /** Resolves when it is ready. @throws Error if it does not become so */
  async start(): Promise<void> {
    const { spawn, journal } = this.#options;
    this.elementIds = [];
    this.#last = new Map();
    const process = spawn(this, (line) => this.#onLine(line));
    this.#process = process;
    void process.end().then(({ code, stderr }) => {
      if (this.#process !== process) return;
      this.#forget();
      journal.problem(
        `${this.name} has ended by itself (${code ?? process.signal}): ${stderr.slice(-1_000)}`,
      );
    });
    const sign = { registrar: 'ready', front: 'ready', client: 'resting', ping: 'open' };
    await this.#until('become ready', () =>
      this.role === 'server' || this.role === 'machine'
        ? this.elementIds.length === this.pools.length
        : this.#last.has(sign[this.role]),
    );
  }

  signal(signal: NodeJS.Signals): void {
    this.#process?.kill(signal);
  }

  async kill(): Promise<void> {
    const process = this.#forget();
    process?.kill('SIGKILL');
    await process?.end();
  }

  /** Ends it as a user would, and expects a clean exit. */
  async end(): Promise<void> {
    const process = this.#forget();
    if (process === undefined) return;
    if (this.role === 'client') process.endInput();
    else process.kill(this.role === 'ping' ? 'SIGINT' : 'SIGTERM');
    const limit = setTimeout(() => process.kill('SIGKILL'), patienceMs);
    const sinceMs = nowMs();
    const { code, stderr } = await process.end();
    clearTimeout(limit);
    // `serve` drains, and then lets the signal do what it would have done.
    if (this.#last.has('joined') ? process.signal === 'SIGTERM' : code === 0) return;
    const { journal } = this.#options;
    if (code === 1 && stderr.includes('no graceful shutdown'))
      journal.history.reports.push({ by: this, report: { event: 'left-in-haste', sinceMs, atMs: nowMs() } });
    else journal.problem(`${this.name} did not end cleanly (${code ?? process.signal})`);
  }

  /** Starts the traffic of a client. */
  go(): void {
    this.#process?.input('go\n');
  }

  /** Resolves when the last episode of a client is over. */
  async rest(): Promise<void> {
    this.#last.delete('resting');
    this.#process?.input('rest\n');
    await this.#until('come to rest', () => this.#last.has('resting'), 3 * patienceMs);
  }

  async memory(): Promise<Memory> {
    this.#last.delete('memory');
    this.signal('SIGUSR2');
    await this.#until('report its memory', () => this.#last.has('memory'));
    return (this.#last.get('memory') as { memory: Memory }).memory;
  }

  #until(what: string, isDone: () => boolean, limitMs?: number): Promise<void> {
    const missing = (): string | undefined => {
      if (this.#process === undefined) throw new Error(`${this.name} has ended, and cannot ${what}`);
      return isDone() ? undefined : `${this.name} did not ${what}`;
    };
    return until(missing, 50, limitMs);
  }

  #forget(): CliProcess | undefined {
    const process = this.#process;
    this.#process = undefined;
    for (const elementId of this.elementIds) {
      const element = this.#options.journal.history.elements.get(elementId);
      if (element !== undefined) element.toMs = Math.min(element.toMs, nowMs());
    }
    return process;
  }

  #onLine(line: string): void {
    const { journal } = this.#options;
    const event = eventOf(line);
    if (event?.event !== 'answer') journal.write(this.name, line);
    if (event === undefined) return;
    this.#last.set(event.event, event);
    const atMs = nowMs();
    if ((event.event === 'joined' || event.event === 'ready') && event.elementId !== undefined) {
      this.elementIds.push(event.elementId);
      journal.history.elements.set(event.elementId, { server: this, toMs: Infinity });
    } else if (event.event === 'disconnect')
      journal.history.reports.push({ by: this, report: { ...event, event: 'left', sinceMs: atMs, atMs } });
    else if ('atMs' in event) journal.history.reports.push({ by: this, report: event });
  }
}

function eventOf(line: string): TimedReport | CommandEvent | undefined {
  try {
    return line.startsWith('{"event"') ? (JSON.parse(line) as TimedReport | CommandEvent) : undefined;
  } catch {
    return undefined; // its process was killed in the middle of it
  }
}
