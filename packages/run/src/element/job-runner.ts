import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { machineSlotVariable } from '../conversation.ts';
import type { Conversation, InputFile, JobRequest } from '../conversation.ts';
import { receiveFile, sendFile } from '../file-transfer.ts';
import { restoreLayout, withoutLinked } from '../file-tree.ts';
import { removeFile, removeFolder } from './disk-space.ts';
import { Environments } from './environments.ts';
import { FileStore } from './file-store.ts';
import { findResults, noResults, stampFiles } from './job-folder.ts';
import { JobProcesses } from './job-processes.ts';
import type { ScratchSpace } from './scratch-space.ts';

/** Whom a job is for. */
export interface JobUser {
  readonly conversation: Conversation<unknown>;
  /** Aborted when the user is gone. */
  readonly signal: AbortSignal;
  readonly tell: (text: string) => void;
}

/** Gives jobs their files, runs them, and sends what they leave. */
export class JobRunner {
  readonly files: FileStore;
  readonly processes: JobProcesses;
  readonly #scratch: ScratchSpace;
  readonly #environments: Environments;
  /** The numbers of the jobs that run, of whatever user. */
  readonly #slots = new Set<number>();

  constructor(scratch: ScratchSpace) {
    this.#scratch = scratch;
    this.files = new FileStore(scratch.folder);
    this.processes = new JobProcesses(scratch.folder);
    this.#environments = new Environments(scratch.folder, this.files, this.processes);
    scratch.clearCaches = () => {
      this.files.clear();
      this.#environments.clear();
    };
  }

  /** @throws ConversationEnd; or an Error if the machine fails */
  async run(request: JobRequest, user: JobUser): Promise<void> {
    this.#scratch.repair();
    const folder = this.#scratch.newFolder();
    const [temporary, stdin] = [`${folder}.tmp`, request.stdin && `${folder}.stdin`];
    let slot = 1;
    while (this.#slots.has(slot)) slot++;
    this.#slots.add(slot);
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
      await this.#execute({ ...request, variables }, folder, stdin, user);
    } finally {
      this.#slots.delete(slot);
      if (stdin !== undefined) removeFile(stdin);
      await Promise.all([folder, temporary].map(removeFolder));
    }
  }

  /** @returns false if the set-up has failed, which the user then knows */
  async #prepare(
    { environment, files, layout }: JobRequest,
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
    const failure = environment && (await this.#environments.place(environment, folder, signal, receive));
    if (failure !== undefined) {
      await conversation.sendData('stderr', failure.output);
      await conversation.sendControl({ type: 'ended', ...failure.end, isSetup: true, ...noResults });
      return false;
    }
    restoreLayout(folder, layout);
    await this.files.place(withoutLinked(files, layout), folder, receive);
    return true;
  }

  async #execute(
    request: JobRequest,
    folder: string,
    stdin: string | undefined,
    { conversation, signal, tell }: JobUser,
  ): Promise<void> {
    const { returns, workdir } = request;
    const before = await stampFiles(folder, returns);
    const { unfinished = [], ...end } = await this.processes.run(request, {
      folder: workdir?.path ?? folder,
      signal,
      stdin,
      tell,
      onOutput: async (kind, output) => {
        for await (const part of output) await conversation.sendData(kind, part as Buffer); // there is no encoding
      },
    });
    const hasSucceeded = end.exitCode === 0 && end.signal === 0 && end.exceeded === undefined;
    const results = await findResults(folder, request, before, { hasSucceeded, unfinished }, tell);
    await conversation.sendControl({ type: 'ended', ...end, ...results });
    for (const { path, sizeBytes } of results.files)
      await sendFile(conversation, join(folder, path), sizeBytes);
  }
}
