import { createHash } from 'node:crypto';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { move } from '../client/scratch-folder.ts';
import { machineSlotVariable } from '../conversation.ts';
import type { Conversation, InputFile, JobRequest } from '../conversation.ts';
import { hasCode } from '../errors.ts';
import { receiveFile, sendFile } from '../file-transfer.ts';
import { isOriginal, restoreLayout, withoutLinked } from '../file-tree.ts';
import { NoSpace, removeFile, removeFolder } from './disk-space.ts';
import { Environments } from './environments.ts';
import { FileStore } from './file-store.ts';
import { findResults, noResults, stampFiles } from './job-folder.ts';
import { JobProcesses } from './job-processes.ts';
import { NeededFiles } from './needed-files.ts';
import type { ScratchSpace } from './scratch-space.ts';

/** Whom a job is for. */
export interface JobUser {
  readonly run: string;
  readonly conversation: Conversation<unknown>;
  /** Aborted when the user is gone. */
  readonly signal: AbortSignal;
  readonly tell: (text: string) => void;
}

/** The disk is too small for the jobs that it had at once. */
export class Crowded extends Error {
  /** Of this job's run. */
  readonly jobsThatFit: number;

  constructor(cause: unknown, jobsThatFit: number) {
    super(messageOf(cause), { cause });
    this.jobsThatFit = jobsThatFit;
  }
}

interface RunningJob {
  readonly run: string;
  /** The most jobs of its run that there were at once, with itself. */
  peak: number;
  wasAlone: boolean;
}

/** Gives jobs their files, runs them, and sends what they leave. */
export class JobRunner {
  readonly files: FileStore;
  readonly processes: JobProcesses;
  readonly needed = new NeededFiles(() => {
    this.files.trim();
    this.#environments.trim();
  });
  readonly #scratch: ScratchSpace;
  readonly #environments: Environments;
  /** The jobs of all users, by their number on this machine. */
  readonly #slots = new Map<number, RunningJob>();

  constructor(scratch: ScratchSpace) {
    this.#scratch = scratch;
    const isNeeded = (sha256: string): boolean => this.needed.has(sha256);
    this.files = new FileStore(scratch.folder, isNeeded);
    this.processes = new JobProcesses(scratch.folder);
    this.#environments = new Environments(scratch.folder, this.files, this.processes, isNeeded);
    scratch.clearCaches = (keepsNeeded = false) => {
      this.files.clear(keepsNeeded);
      this.#environments.clear(keepsNeeded);
    };
  }

  /** @throws ConversationEnd; Crowded, or another Error if the machine fails */
  async run(request: JobRequest, user: JobUser): Promise<void> {
    const { files, environment } = request;
    this.needed.set(
      user.run,
      [...files, ...(environment ? [environment] : [])].map(({ sha256 }) => sha256),
    );
    const job: RunningJob = { run: user.run, peak: 1, wasAlone: true };
    let slot = 1;
    while (this.#slots.has(slot)) slot++;
    this.#slots.set(slot, job);
    const jobs = this.#jobsOf(user.run);
    for (const each of jobs) each.peak = Math.max(each.peak, jobs.length);
    if (this.#slots.size > 1) for (const each of this.#slots.values()) each.wasAlone = false;
    try {
      await this.#runInFolder(request, slot, user);
    } catch (thrown) {
      if (job.wasAlone || !isNoSpace(thrown)) throw thrown;
      const isForeseen = thrown instanceof NoSpace && thrown.isForeseen;
      throw new Crowded(thrown, isForeseen ? this.#jobsOf(user.run).length - 1 : Math.floor(job.peak / 2));
    } finally {
      this.#slots.delete(slot);
    }
  }

  #jobsOf(run: string): readonly RunningJob[] {
    return [...this.#slots.values()].filter((job) => job.run === run);
  }

  async #runInFolder(request: JobRequest, slot: number, user: JobUser): Promise<void> {
    this.#scratch.repair();
    const folder = this.#scratch.newFolder();
    const [temporary, stdin] = [`${folder}.tmp`, request.stdin && `${folder}.stdin`];
    try {
      mkdirSync(temporary);
      if (!(await this.#prepare(request, folder, user))) return;
      if (request.stdin !== undefined && stdin !== undefined) {
        await user.conversation.sendControl({ type: 'need', files: [request.stdin.sha256] });
        await receiveFile(user.conversation, stdin, request.stdin); // it is not kept, so its hash does not matter
      }
      const variables = {
        ...(request.sharesTmpdir !== true && { TMPDIR: temporary }),
        ...request.variables,
        [machineSlotVariable]: String(slot),
      };
      const command = commandIn(folder, request);
      await this.#execute({ ...request, command, variables }, request.workdir?.path ?? folder, stdin, user);
    } finally {
      if (stdin !== undefined) removeFile(stdin);
      await Promise.all([folder, temporary].map(removeFolder));
    }
  }

  /** @returns false if the set-up has failed, which the user then knows */
  async #prepare(
    { environment, files, layout, workdir, cwd = '.' }: JobRequest,
    folder: string,
    { conversation, signal }: JobUser,
  ): Promise<boolean> {
    const receive = async (missing: readonly InputFile[]): Promise<void> => {
      await conversation.sendControl({ type: 'need', files: missing.map(({ sha256 }) => sha256) });
      for (const file of missing) {
        const hash = createHash('sha256'); // other jobs will get the content by this name
        await receiveFile(conversation, this.files.pathOf(file), file, hash);
        if (hash.digest('hex') !== file.sha256)
          throw new Error(`${file.path} has changed since its job was sent`);
      }
    };
    const start = join(folder, cwd);
    if (cwd !== '.') mkdirSync(start, { recursive: true });
    const failure = environment && (await this.#environments.place(environment, start, signal, receive));
    if (failure !== undefined) {
      await conversation.sendData('stderr', failure.output);
      await conversation.sendControl({ type: 'ended', ...failure.end, isSetup: true, ...noResults });
      return false;
    }
    const top = workdir?.path ?? folder;
    restoreLayout(top, layout);
    const isThere = (file: InputFile): boolean => hasFile(top, file) || isOriginal(top, file);
    const wanted = withoutLinked(files, layout).filter((file) => !workdir || !isThere(file));
    await this.files.place(wanted, folder, receive);
    for (const file of workdir ? wanted.filter((each) => !isThere(each)) : [])
      await move({ ...file, receivedAt: join(folder, file.path) }, join(top, file.path));
    return true;
  }

  async #execute(
    request: JobRequest,
    folder: string,
    stdin: string | undefined,
    { conversation, signal, tell }: JobUser,
  ): Promise<void> {
    const { returns, workdir, cwd = '.' } = request;
    let loss: unknown;
    const onLoss = (thrown: unknown): void => void (loss = thrown);
    const before = workdir ? new Map<string, string>() : await stampFiles(folder, returns);
    const { unfinished = [], ...end } = await this.processes.run(request, {
      folder: workdir?.path ?? join(folder, cwd),
      signal,
      stdin,
      tell,
      onOutput: async (kind, output) => {
        // A job that has lost its user may print while it cleans up.
        for await (const part of output) await conversation.sendData(kind, part as Buffer).catch(onLoss);
      },
    });
    if (loss instanceof Error) throw loss;
    const hasSucceeded = end.exitCode === 0 && end.signal === 0 && end.exceeded === undefined;
    const results = await findResults(folder, returns, before, unfinished, tell, {
      ...request,
      hasSucceeded,
    });
    await conversation.sendControl({ type: 'ended', ...end, ...results });
    for (const { path, sizeBytes } of results.files)
      await sendFile(conversation, join(folder, path), sizeBytes);
  }
}

/** By size and time, as rsync judges for GNU parallel. */
function hasFile(folder: string, { path, sizeBytes, modifiedAtMs = 0 }: InputFile): boolean {
  const found = statSync(join(folder, path), { throwIfNoEntry: false });
  return found?.size === sizeBytes && Math.abs(found.mtimeMs - modifiedAtMs) <= 1;
}

/** `cp` only says it. */
const isNoSpace = (thrown: unknown): boolean =>
  hasCode(thrown, 'ENOSPC', 'EDQUOT') || /no space left/i.test(messageOf(thrown));

function commandIn(folder: string, { command, rootAt = [] }: JobRequest): string {
  if (rootAt.length === 0) return command;
  // The places may be inside of any kind of quotes.
  if (!/^[\w+./@-]+$/.test(folder)) throw new Error(`the shell would misread ${folder} in absolute paths`);
  return [0, ...rootAt].map((start, index) => command.slice(start, rootAt[index])).join(folder);
}
