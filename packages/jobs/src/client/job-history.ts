import { existsSync, fstatSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { join, resolve } from 'node:path';
import type { InputFile } from '../conversation.ts';
import { wrongInput } from '../errors.ts';
import { hashFile } from '../file-transfer.ts';
import { listTree } from '../file-tree.ts';
import { LoggedJobs } from '../engine/job-log.ts';
import type { LogLine, ResumeOptions } from '../engine/job-log.ts';
import type { Job } from '../engine/job-queue.ts';
import { resultPaths, tableFormat } from '../engine/job-results.ts';
import { returnedPaths } from '../return-patterns.ts';
import type { Attempt, TakenAttempt } from './attempt.ts';
import type { Environment } from './environment.ts';
import type { Here } from './here.ts';
import { readJobLog } from './job-log-file.ts';
import type { JobOutput } from './job-output.ts';
import { SentFile, sentPathOf } from './sent-file.ts';
import type { Sent, Written } from './sent-file.ts';
import { SentInputs, shortDigest } from './sent-inputs.ts';
import type { InputState } from './sent-inputs.ts';
import { SentVariables } from './sent-variables.ts';
import { missingOutputs } from './stored-results.ts';
import { TextTable } from './text-table.ts';

export interface HistoryOptions extends ResumeOptions {
  readonly jobLog: string;
  readonly directory: string;
  readonly basefiles: readonly string[];
  readonly environment?: Environment | undefined;
  readonly here?: Here | undefined;
  readonly results?: string | undefined;
  /** A job is done if the log has it, whatever has become of its files and variables. */
  readonly skipsChecks?: boolean | undefined;
  readonly tell: (text: string) => void;
}

/** What a line of the log is worth today. */
export type Finding =
  /** `unchecked`: done, but the log does not know what was sent with it. `failed`: only with `skipsFailed`. */
  | { readonly kind: 'done' | 'unchecked' | 'failed'; readonly results?: readonly string[] | undefined }
  /** The job has to run again. */
  | { readonly kind: 'missing' | 'overwritten' | 'changed' | 'revoked'; readonly what?: string };

/** Holds the lines of a job log against the files and variables of today, and records those of the jobs that run. */
export class JobHistory {
  readonly #options: HistoryOptions;
  readonly #file: SentFile;
  readonly #variables: SentVariables;
  readonly #inputs: SentInputs;
  readonly #logged: LoggedJobs;
  readonly #missingOutput: ReturnType<typeof missingOutputs>;
  /** When the log came to this disk. For earlier lines it is a copy, whose inputs have new times too. */
  readonly #logBornAtMs: number;
  /** When the last run has written its last line. Undefined if this run begins the log. */
  readonly #logEndedAtMs: number | undefined;
  readonly #isBasefile: (path: string) => boolean;
  readonly #isShared: (path: string) => boolean;
  /** Files that this run writes, besides the results of its jobs. */
  readonly #outputs = new Set<string>();
  /** By the number of their job: lines that no longer hold, and the digests of blocks. */
  readonly #outdated = new Map<number, LogLine>();
  readonly #blocks = new Map<number, string>();
  /** What is on its way, by the standard output of its attempt. */
  readonly #attempts = new WeakMap<JobOutput, Sent & { readonly isInPlace: boolean }>();
  #sharedState: Promise<Readonly<Record<'all' | 'named', InputState | undefined>>> | undefined;
  #ofEnvironment: string | undefined;
  #recordsAll = false;

  /** @returns undefined if the log is a device or a pipe, which no run continues */
  static open(options: HistoryOptions): JobHistory | undefined {
    const log = statSync(options.jobLog, { throwIfNoEntry: false });
    return log?.isFile() === false ? undefined : new JobHistory(options, log);
  }

  private constructor(options: HistoryOptions, log: Stats | undefined) {
    const { jobLog, directory, basefiles, environment, results, tell } = options;
    this.#options = options;
    this.#file = new SentFile(jobLog, (log?.size ?? 0) > 0, tell);
    if (this.#file.meaning === '0.1') throw otherMeaning(jobLog);
    this.#variables = new SentVariables(this.#file, options.here?.variables);
    this.#inputs = new SentInputs(directory, {
      has: (path) => this.#outputs.has(path) || this.#file.written.has(path),
    });
    const tables = results === undefined || tableFormat(results) === undefined ? [] : [results];
    for (const path of [jobLog, sentPathOf(jobLog), ...tables])
      this.#outputs.add(this.#inputs.nameOf(resolve(path)));
    this.#isBasefile = this.#inputs.within(basefiles);
    this.#isShared = this.#inputs.within([
      ...basefiles,
      ...(environment?.directory ? [environment.directory] : []),
    ]);
    this.#logBornAtMs = log?.birthtimeMs ?? 0;
    this.#logEndedAtMs = log?.size ? log.mtimeMs : undefined;
    this.#missingOutput = missingOutputs(results);
    const groupOf = (line: LogLine): string | undefined => this.#file.groupOf(line);
    this.#logged = new LoggedJobs(readJobLog(jobLog, tell), options, groupOf, new TextTable());
  }

  /** Each job is asked about once, and uses up its line. @returns undefined if it has none */
  async check(job: Job): Promise<Finding | undefined> {
    const { directory } = this.#options;
    if (job.stdin !== undefined) {
      const block = resolve(directory, job.stdin);
      this.#blocks.set(job.seq, shortDigest(await hashFile(block, statSync(block).size)));
    }
    const group = this.#groupOf(job);
    // A line without a record does not say which block it had.
    const hasFallback = group !== undefined && job.stdin === undefined;
    const line = this.#logged.take(job, group) ?? (hasFallback ? this.#logged.take(job) : undefined);
    if (line === undefined) return undefined;
    const finding = await this.#judge(job, line);
    if (isSkipped(finding)) this.#blocks.delete(job.seq);
    else if (finding.kind !== 'revoked') this.#outdated.set(job.seq, line);
    return finding;
  }

  /** Jobs are about to run. */
  async begin(): Promise<void> {
    this.#file.clear();
    for (const path of await this.#redirected()) this.#file.addWritten(path);
  }

  /** Also jobs that are sent nothing get a record, so that the next run notices if it sends them something. */
  recordAll(): void {
    this.#recordsAll = true;
  }

  taken(job: Job, { files, request, stdout }: TakenAttempt): void {
    const outdated = this.#outdated.get(job.seq);
    if (outdated !== undefined) this.#file.revoke(outdated);
    this.#outdated.delete(job.seq);
    const digestsIn = (isIn: (path: string) => boolean, extra?: string): Sent['inputs'] =>
      this.#inputs.digestsOf(
        files.filter(({ path }) => isIn(path)),
        extra,
      );
    this.#attempts.set(stdout, {
      shared: digestsIn(this.#isBasefile, this.#environmentDigest()),
      inputs: digestsIn(this.#inputs.within(job.inputs)),
      isInPlace: request.workdir !== undefined,
    });
  }

  /** Has to be called before the job's line is written, and after its results are at their places. */
  async ended(job: Job, attempt: Attempt): Promise<void> {
    const { isInPlace = false, ...sent } = this.#attempts.get(attempt.stdout) ?? {};
    const { directory } = this.#options;
    const group = this.#groupOf(job);
    this.#blocks.delete(job.seq);
    const returned = isInPlace
      ? job.returns.flatMap((name) => returnedPaths(directory, job, name))
      : attempt.files.map(({ path }) => path);
    const results = attempt.outcome === 'succeeded' ? returned.map((path) => this.#inputs.nameOf(path)) : [];
    for (const path of [...results, ...this.#storedOutputs(job)])
      if (this.#isShared(path)) this.#file.addWritten(path);
    const names = new Set(job.returns.map((path) => this.#inputs.nameOf(path)));
    // A job that has replaced its own input must not be applied to its result.
    const isReplaced = job.inputs.length > 0 && (isInPlace || results.some(this.#inputs.within(job.inputs)));
    // A job that works on the result of another one leaves that job done, and so does one that adds to its folder.
    if (this.#logEndedAtMs !== undefined) {
      const isInput = this.#inputs.within(job.inputs);
      const isOwn = (path: string): boolean => !isInput(path) && this.#statOf(path)?.isFile() === true;
      const replaced = isInPlace ? returned : results;
      for (const path of [...replaced.filter(isOwn), ...this.#storedOutputs(job).slice(0, 1)])
        this.#file.addWriter(this.#writtenBy(job, path), attempt.startedAtMs);
    }
    const record: Sent = {
      group,
      variables: this.#variables.record(job),
      ...sent,
      ...(isReplaced && { inputs: await (await this.#inputs.stateOf(job.inputs))?.digests() }),
      results: results.every((path) => names.has(path)) ? undefined : results,
      asked: (attempt.end?.unasked ?? []).length > 0 ? [...job.returns] : undefined,
    };
    const isEmpty = Object.values(record).every((member) => member === undefined);
    // A variable that the command names may be exported next time.
    if (!isEmpty || this.#recordsAll || this.#file.isUsed || /\$(\{|\(\()?[A-Za-z_]/.test(job.command))
      this.#file.addJob({ seq: job.seq, startedAtMs: attempt.startedAtMs }, record);
  }

  close(): void {
    this.#file.close();
  }

  #storedOutputs(job: Job): readonly string[] {
    const { results } = this.#options;
    if (results === undefined || tableFormat(results) !== undefined) return [];
    const { stdout, stderr, seq } = resultPaths(results, job);
    return [stdout, stderr, seq].map((path) => this.#inputs.nameOf(resolve(path)));
  }

  /** With the values, because all jobs of a run may add to one file. */
  #writtenBy({ values, command }: Job, path: string): Written {
    return { result: shortDigest([values, this.#inputs.nameOf(path)]), command: shortDigest(command) };
  }

  #statOf(path: string): Stats | undefined {
    return statSync(resolve(this.#options.directory, path), { throwIfNoEntry: false });
  }

  #groupOf({ seq, inputs }: Job): string | undefined {
    return this.#blocks.get(seq) ?? (inputs.length > 0 ? shortDigest(inputs) : undefined);
  }

  async #judge(job: Job, line: LogLine): Promise<Finding> {
    if (this.#file.isRevoked(line)) return { kind: 'revoked' };
    const sent = this.#file.sentWith(line);
    if (this.#options.skipsChecks === true)
      return { kind: line.hasSucceeded ? 'done' : 'failed', results: sent?.results };
    const missing = line.hasSucceeded ? this.#missingResult(job, line, sent) : undefined;
    if (missing !== undefined) return { kind: 'missing', what: missing };
    const overwritten = line.hasSucceeded ? this.#overwrittenResult(job, line, sent) : undefined;
    if (overwritten !== undefined) return { kind: 'overwritten', what: overwritten };
    const changed = await (sent === undefined
      ? this.#newerInput(job, line)
      : this.#changeSince(job, line, sent));
    if (changed !== undefined) return { kind: 'changed', what: changed };
    if (!line.hasSucceeded) return { kind: 'failed' };
    const { basefiles, environment } = this.#options;
    const hasFiles = job.inputs.length + basefiles.length > 0 || environment !== undefined;
    return {
      kind:
        sent === undefined && (hasFiles || this.#variables.digestOf(job) !== undefined)
          ? 'unchecked'
          : 'done',
      results: sent?.results,
    };
  }

  #missingResult(job: Job, line: LogLine, sent: Sent | undefined): string | undefined {
    const { directory } = this.#options;
    // A file of that name is not from this job.
    const isDiscarded = (name: string): boolean => sent?.asked?.includes(name) === false;
    const recorded = job.returns.length > 0 ? sent?.results : undefined;
    return (
      job.returns.find((name) => isDiscarded(name) || returnedPaths(directory, job, name).length === 0) ??
      recorded?.find((path) => !existsSync(resolve(directory, path))) ??
      this.#missingOutput(job, line)
    );
  }

  /** By another command of the log, or with nothing. A result that somebody has edited stays. */
  #overwrittenResult(job: Job, line: LogLine, sent: Sent | undefined): string | undefined {
    const isEmptied = (path: string): boolean => {
      const found = this.#isCopied(line) ? undefined : this.#statOf(path);
      const { size = 1, mtimeMs = 0, ctimeMs = 0 } = found?.isFile() === true ? found : {};
      return size === 0 && Math.min(mtimeMs, ctimeMs) > (this.#logEndedAtMs ?? Infinity);
    };
    const returned = job.returns.length > 0 ? (sent?.results ?? job.returns) : [];
    return [...returned, ...this.#storedOutputs(job).slice(0, 1)].find(
      (path) =>
        isEmptied(path) || (this.#file.isUsed && this.#file.isReplaced(this.#writtenBy(job, path), line)),
    );
  }

  #isCopied({ startedAtMs }: LogLine): boolean {
    return startedAtMs + 1_000 < this.#logBornAtMs;
  }

  /** An input that is gone has not changed: people remove what is processed, and the job could not run without it. */
  async #changeSince(job: Job, { startedAtMs }: LogLine, sent: Sent): Promise<string | undefined> {
    if (sent.variables !== this.#variables.digestOf(job))
      return this.#variables.difference(sent.variables, job);
    const { basefiles, environment } = this.#options;
    if ((await (await this.#shared()).all?.isSameAs(sent.shared, startedAtMs)) === false)
      return (
        [...basefiles, ...(environment === undefined ? [] : ['--env or --setup'])].join(' or ') ||
        'a --basefile'
      );
    if (job.inputs.length === 0) return sent.inputs && 'a --transferfile';
    const inputs = await this.#inputs.stateOf(job.inputs);
    return (await inputs?.isSameAs(sent.inputs, startedAtMs)) === false ? job.inputs.join(' or ') : undefined;
  }

  /** Without a record, only times can tell. */
  async #newerInput(job: Job, line: LogLine): Promise<string | undefined> {
    if (this.#isCopied(line)) return undefined;
    const { startedAtMs } = line;
    const isNewer = (state: InputState | undefined): boolean => (state?.modifiedAtMs ?? 0) > startedAtMs + 1;
    const isResult = this.#inputs.within(job.returns);
    if (isNewer((await this.#shared()).named) && !this.#options.basefiles.some(isResult))
      return this.#options.basefiles.join(' or ');
    const inputs = job.inputs.filter(
      (path) => !isResult(path) && !job.returns.some(this.#inputs.within([path])),
    );
    return inputs.length > 0 && isNewer(await this.#inputs.stateOf(inputs)) ? inputs.join(' or ') : undefined;
  }

  /** `named` are the base files that are no folders, into which a run without records may have put its results. */
  #shared(): Promise<Readonly<Record<'all' | 'named', InputState | undefined>>> {
    const { basefiles } = this.#options;
    const isFile = (path: string): boolean => this.#statOf(path)?.isFile() === true;
    return (this.#sharedState ??= this.#redirected().then(async () => ({
      all: await this.#inputs.stateOf(basefiles, this.#environmentDigest()),
      named: await this.#inputs.stateOf(basefiles.filter(isFile)),
    })));
  }

  #environmentDigest(): string | undefined {
    const { environment } = this.#options;
    if (environment === undefined) return undefined;
    const placed = (file: InputFile): InputFile => ({
      ...file,
      path: join(environment.directory, file.path),
    });
    return (this.#ofEnvironment ??= this.#inputs.digestsOf(
      environment.list.map(placed),
      environment.setup,
    )?.[1]);
  }

  /** With `>> results.txt` or nohup, the output of the run can be a file among its inputs. From now on it counts as none. */
  async #redirected(): Promise<readonly string[]> {
    const { directory, basefiles, environment } = this.#options;
    const outputs = [1, 2].map((descriptor) => fstatSync(descriptor)).filter((found) => found.isFile());
    if (outputs.length === 0) return [];
    const paths = (environment?.list ?? []).map(({ path }) => join(environment?.directory ?? '', path));
    for (const place of basefiles.map((name) => resolve(directory, name))) {
      const tree = await listTree(place, ['.']).catch(() => undefined); // it is no folder
      for (const { path } of tree?.files ?? []) paths.push(join(place, path));
    }
    const isOutput = (found: Stats | undefined): boolean =>
      outputs.some(({ ino, dev }) => ino === found?.ino && dev === found.dev);
    const names = paths
      .filter((path) => isOutput(statSync(path, { throwIfNoEntry: false })))
      .map((path) => this.#inputs.nameOf(path));
    for (const name of names) this.#outputs.add(name);
    return names;
  }
}

/** That meaning made other jobs of some command lines, and a stored log cannot show those that have not run yet. */
function otherMeaning(jobLog: string): Error {
  return wrongInput(
    `--joblog: ${jobLog} was begun with --compatibility 0.1, which has been removed, and the same command line may now make other jobs. Finish the run with rserpool 0.8.0, or check the jobs with --dry-run and delete ${sentPathOf(jobLog)} to continue`,
  );
}

export const isSkipped = ({ kind }: Finding): boolean =>
  kind === 'done' || kind === 'unchecked' || kind === 'failed';
