import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import type { RunProgress } from '@rserpool/jobs';
import { messageOf } from '@rserpool/runtime';

const intervalMs = 500;
const logIntervalMs = 10_000;
const barWidth = 20;

type Stream = 'stdout' | 'stderr';

/** The descriptor of a stream that is neither a pipe nor a terminal. */
const fileOf = (stream: { readonly fd?: number }): number | undefined =>
  stream instanceof Socket ? undefined : stream.fd;

/** The output of a run, and a line below it that says how far the run is. Without a terminal that is a new line each time, and only on request. */
export class RunTerminal {
  readonly files = { stdout: fileOf(process.stdout), stderr: fileOf(process.stderr) };
  readonly #hasBar: boolean;
  readonly #isRequested: boolean;
  readonly #startedAtMs = performance.now();
  #isShown = false;
  /** Output has not ended its line, which progress would erase. */
  #isInLine = false;
  /** Set while another program has the terminal. */
  #lent: Promise<void> | undefined;

  constructor({ eta, bar }: { readonly eta: boolean; readonly bar: boolean }) {
    this.#hasBar = bar;
    this.#isRequested = eta || bar;
  }

  /** @returns stops it */
  follow(progress: () => RunProgress): () => void {
    const { isTTY } = process.stderr;
    const line = (): string => (this.#hasBar ? barText(progress()) : '') + this.text(progress());
    const show = (): void => {
      if (this.#isInLine || this.#lent !== undefined) return;
      process.stderr.write(
        isTTY ? `\r\x1b[K${line().slice(0, (process.stderr.columns || 80) - 1)}` : `${line()}\n`,
      );
      this.#isShown = isTTY;
    };
    const timer =
      isTTY || this.#isRequested ? setInterval(show, isTTY ? intervalMs : logIntervalMs) : undefined;
    return () => {
      clearInterval(timer);
      this.hide();
      if (this.#isRequested) process.stderr.write(`${line()}\n`);
    };
  }

  /** How far the run is. */
  text(progress: RunProgress): string {
    return progressText(progress, progress.skipped, performance.now() - this.#startedAtMs);
  }

  /** Writes nothing until the promise has resolved, so that a question of ssh stays readable. */
  lend(until: Promise<unknown>): void {
    this.hide();
    this.#lent = until.then(() => (this.#lent = undefined));
  }

  /** Resolves when no question is open. */
  async regained(): Promise<void> {
    while (this.#lent !== undefined) await this.#lent;
  }

  tell(text: string): void {
    if (this.#lent !== undefined) return void this.#lent.then(() => this.tell(text));
    this.hide();
    process.stderr.write(`rserpool: ${text}\n`);
  }

  /** Writes output of a job in place of the line, which comes back below it. @throws Error unless everything was written */
  async write(to: Stream, data: Uint8Array): Promise<void> {
    while (this.#lent !== undefined && this.files[to] === undefined) await this.#lent;
    this.hide();
    if (process[to].isTTY) this.#isInLine = data.at(-1) !== 10;
    const file = this.files[to];
    try {
      // For a file, Node's stream does not notice that only a part was written.
      if (file !== undefined) writeFileSync(file, data);
      else
        await new Promise<void>((resolve, reject) => {
          process[to].write(data, (error) => (error && to === 'stdout' ? reject(error) : resolve()));
        });
    } catch (cause) {
      throw new Error(`cannot write to ${to}: ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  /** Makes room for other lines. */
  hide(): void {
    if (this.#isShown) process.stderr.write('\r\x1b[K');
    this.#isShown = false;
  }
}

/** @param elapsedMs since the first job could begin */
export function progressText(
  {
    total,
    succeeded,
    failed,
    running,
    repeated,
    machines,
    mayGrow,
  }: Omit<RunProgress, 'waiting' | 'skipped'>,
  doneBefore: number,
  elapsedMs: number,
): string {
  const over = succeeded + failed;
  const isOver = over === total && !mayGrow;
  const working = `${running} running on ${machines} ${machines === 1 ? 'machine' : 'machines'}`;
  const leftMs = over === 0 || isOver || mayGrow ? Infinity : (elapsedMs / over) * (total - over);
  return [
    `${doneBefore + succeeded}${mayGrow ? '' : `/${doneBefore + total}`} done`,
    ...(isOver ? [] : [machines === 0 ? `waiting for ${over === total ? 'values' : 'a slot'}` : working]),
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(repeated > 0 ? [`${repeated} repeated`] : []),
    ...(leftMs < Infinity ? [`${leftText(leftMs)} left`] : []),
  ].join(', ');
}

function barText({ total, succeeded, failed, skipped, mayGrow }: RunProgress): string {
  if (mayGrow || skipped + total === 0) return '';
  const share = (skipped + succeeded + failed) / (skipped + total);
  return `[${'#'.repeat(share * barWidth).padEnd(barWidth)}] ${Math.floor(100 * share)}% `;
}

function leftText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 100) return `${seconds} s`;
  return seconds < 6_000 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}
