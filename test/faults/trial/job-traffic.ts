// One `rserpool run` that lasts through all faults, and the oracle of its results.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { z } from 'zod';
import { overlaps } from './blame.ts';
import type { History } from './blame.ts';
import { Draw } from './draw.ts';
import { nowMs } from './events.ts';
import type { Journal } from './journal.ts';
import { until } from './member.ts';
import type { Site } from './site.ts';
import { patienceMs } from './traffic/examiner.ts';

/** Time between two jobs, and how many may be open. So the run ends soon after its last value, and leaves the slow line to others too. */
const pace = { intervalMs: 2_500, maxOpen: 4 };
/** So large that the jobs of a machine share it. */
const indexBytes = 5 * 2 ** 20;
const maxInputBytes = 2 * 2 ** 20;
/** One of so many jobs fails after it has written its files. */
const failsEvery = 7;
const command = `sleep $(({#} % 4)); cat index {} | sha256sum > out/{#}.sum; cp {} out/{#}.copy; base64 -w0 {}; [ $(({#} % ${failsEvery})) != 0 ]`;

const doneSchema = z.object({ job: z.number(), outcome: z.string(), text: z.string(), stdout: z.string() });

/** What the run has said of a job, and left of it. */
export interface JobFacts {
  readonly seq: number;
  readonly input: Buffer;
  readonly fedAtMs: number;
  readonly ends: (z.infer<typeof doneSchema> & { readonly atMs: number })[];
}

export class JobTraffic {
  readonly #journal: Journal;
  readonly #folder: string;
  readonly #draw: Draw;
  readonly #index: Buffer;
  readonly #jobs: JobFacts[] = [];
  readonly #run: CliProcess;
  readonly #feeding = setInterval(() => this.#feed(), pace.intervalMs).unref();

  /** @param folder does not exist yet */
  constructor(site: Site, journal: Journal, folder: string, seed: number) {
    this.#journal = journal;
    this.#folder = folder;
    this.#draw = new Draw(seed, 'jobs');
    this.#index = this.#content(indexBytes);
    mkdirSync(join(folder, 'in'), { recursive: true });
    writeFileSync(join(folder, 'index'), this.#index);
    const files = ['--basefile', 'index', '--transferfile', '{}', '--return', 'out/{#}.*'];
    this.#run = site.runJobs(folder, ['--json', ...files, command, '::::', '-'], (line) =>
      this.#onLine(line),
    );
    this.#feed();
  }

  get succeeded(): number {
    return this.#jobs.filter(({ ends }) => ends[0]?.outcome === 'succeeded').length;
  }

  /** Gives the run no further values. */
  rest(): void {
    clearInterval(this.#feeding);
    this.#run.endInput();
  }

  /** Waits for the end of the run. @throws Error if that does not come */
  async problems(): Promise<readonly string[]> {
    let code: number | null | undefined;
    void this.#run.end().then((end) => (code = end.code));
    await until(
      () => (code === undefined ? `run has not ended; ${this.#open} jobs are open` : undefined),
      100,
      3 * patienceMs,
    );
    const failed = this.#jobs.length - this.succeeded;
    const read = (path: string): Buffer | undefined =>
      existsSync(join(this.#folder, path)) ? readFileSync(join(this.#folder, path)) : undefined;
    const stray = readdirSync(this.#folder).filter(
      (name) => !['in', 'index', 'out', 'rserpool-failed'].includes(name),
    );
    return [
      ...(code === Math.min(failed, 101) ? [] : [`run has ended with ${code}, after ${failed} failed jobs`]),
      ...stray.map((name) => `run has left ${name}`),
      ...this.#jobs.flatMap((job) => jobProblem(job, this.#index, read, this.#journal.history) ?? []),
    ];
  }

  get #open(): number {
    return this.#jobs.filter(({ ends }) => ends.length === 0).length;
  }

  #content(sizeBytes: number): Buffer {
    return createHash('shake128', { outputLength: sizeBytes })
      .update(String(this.#draw.integer(0, 2 ** 30)))
      .digest();
  }

  #feed(): void {
    if (this.#open >= pace.maxOpen) return;
    const [seq, input] = [this.#jobs.length + 1, this.#content(this.#draw.magnitude(maxInputBytes))];
    writeFileSync(join(this.#folder, `in/${seq}`), input);
    this.#jobs.push({ seq, input, fedAtMs: nowMs(), ends: [] });
    this.#run.input(`in/${seq}\n`);
  }

  #onLine(line: string): void {
    this.#journal.write('run', line.slice(0, 500));
    if (!line.startsWith('{"event":"done"') || !line.endsWith('}')) return;
    const done = doneSchema.parse(JSON.parse(line));
    this.#jobs[done.job - 1]?.ends.push({ ...done, atMs: nowMs() });
  }
}

/** Holds a job against what the command does on any one machine. @param read gives a file of the run's folder */
export function jobProblem(
  { seq, input, fedAtMs, ends }: JobFacts,
  index: Buffer,
  read: (path: string) => Buffer | undefined,
  { faults }: Pick<History, 'faults'>,
): string | undefined {
  const [end] = ends;
  if (end === undefined || ends.length > 1) return `job ${seq} has ended ${ends.length} times`;
  // Only these faults break one connection after the other.
  const mayGiveUp = faults.some(
    (each) =>
      ['corrupt', 'reset'].includes(each.fault.kind) && overlaps(each, { fromMs: fedAtMs, toMs: end.atMs }),
  );
  const outcome = seq % failsEvery === 0 ? 'failed' : 'succeeded';
  const isGivenUp = mayGiveUp && ['gave-up', 'lost', 'returned'].includes(end.outcome);
  if (end.outcome !== outcome && !isGivenUp) return `job ${seq} ${end.text}, expected: ${outcome}`;
  if (!isGivenUp && end.stdout !== input.toString('base64')) return `job ${seq} has a wrong output`;
  const sum = Buffer.from(`${createHash('sha256').update(index).update(input).digest('hex')}  -\n`);
  for (const [name, content] of [
    [`out/${seq}.sum`, sum],
    [`out/${seq}.copy`, input],
  ] as const)
    for (const [path, after] of [
      [name, 'succeeded'],
      [`rserpool-failed/${seq}/${name}.failed`, 'failed'],
    ] as const) {
      const found = read(path);
      if (end.outcome === after ? found?.equals(content) !== true : found !== undefined)
        return `job ${seq} ${end.text}, and ${path} is ${found === undefined ? 'missing' : 'wrong'}`;
    }
  return undefined;
}
