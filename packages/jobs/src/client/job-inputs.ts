import { statSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import { ConversationEnd, isBelow } from '../conversation.ts';
import type { Conversation, FileEntry, InputFile, JobRequest } from '../conversation.ts';
import { hashFile, isIn, plainPath, sendFile } from '../file-transfer.ts';
import { listTree } from '../file-tree.ts';
import type { Job, JobLimits } from '../engine/job-queue.ts';
import { hasWildcard } from '../engine/globs.ts';
import type { Environment } from './environment.ts';

export interface InputOptions {
  /** The user's working directory, from which files come, and where they go. */
  readonly directory: string;
  /** Files that all jobs need. */
  readonly basefiles: readonly string[];
  /** Those of `basefiles` of which a machine has one read-only copy for all jobs. */
  readonly sharedFiles?: readonly string[] | undefined;
  readonly environment?: Environment | undefined;
  /** Jobs run in this folder of a shared file system, instead of one of their own. It begins with / or ~. */
  readonly workdir?: string | undefined;
  /** `workdir` need not be shared: each machine makes it, and files travel. */
  readonly isWorkdirRemote?: boolean | undefined;
}

/** Hashes of files that are remembered, besides those that all jobs need. */
const maxHashes = 20_000;
/** Stands for standard input, whose hash no element looks at. */
const noHash = '0'.repeat(64);

/** Describes jobs and their files for elements, and sends the files that these ask for. */
export class JobInputs {
  readonly #options: InputOptions;
  readonly #workdir: JobRequest['workdir'];
  /** SHA-256 of files by path, size and time. */
  readonly #hashes = new Map<string, Promise<string>>();
  /** It reads one file after the other, because a process can open only so many. */
  #hashing: Promise<unknown> = Promise.resolve();

  constructor(options: InputOptions) {
    const { workdir: path, isWorkdirRemote: isMade } = options;
    this.#options = options;
    if (path !== undefined)
      this.#workdir = isMade
        ? { path, isMade }
        : { path, inode: statSync(path, { throwIfNoEntry: false })?.ino };
  }

  /** @throws Error if a file cannot be read */
  async requestFor(job: Job & JobLimits, slot: number, tell: (text: string) => void): Promise<JobRequest> {
    const { directory, basefiles, environment } = this.#options;
    const [paths, withInodes] = [[...basefiles, ...job.inputs], this.#options.isWorkdirRemote === true];
    if (withInodes && !paths.every(isBelow)) throw new Error('with --wd, inputs must lie below your folder');
    const { files, layout, skipped } = await listTree(directory, paths, { withInodes });
    if (skipped.length > 0)
      tell(`does not get what is neither file nor folder: ${skipped.slice(0, 5).join(', ')}`);
    layout.folders.push(...resultFolders(job).map((path) => ({ path, mode: 0o755 })));
    if (this.#hashes.size > maxHashes + files.length) this.#hashes.clear();
    return {
      command: job.commandAt?.(slot) ?? job.command,
      variables: { ...job.variables, PARALLEL_SEQ: String(job.seq), PARALLEL_JOBSLOT: String(slot) },
      environment: environment?.description,
      workdir: this.#workdir,
      files: await Promise.all(files.map((file) => this.#describe(file))),
      layout: layout.folders.length > 0 || layout.links.length > 0 ? layout : undefined,
      stdin: job.stdin === undefined ? undefined : describeStdin(resolve(directory, job.stdin)),
      returns: [...job.returns],
      patterns: job.patterns && [...job.patterns],
      returnsFailed: true,
      timeMs: job.timeMs,
      memoryBytes: job.memoryBytes,
    };
  }

  /** Sends only what belongs to the job. */
  async send(
    hashes: readonly string[],
    job: Job,
    { files, stdin }: JobRequest,
    conversation: Conversation<unknown>,
  ): Promise<void> {
    const { directory, environment } = this.#options;
    const own = new Map(files.map((file) => [file.sha256, file]));
    if (stdin !== undefined && job.stdin !== undefined) own.set(stdin.sha256, { ...stdin, path: job.stdin });
    for (const sha256 of hashes) {
      const [file, shared] = [own.get(sha256), environment?.files.get(sha256)];
      if (file !== undefined) await sendFile(conversation, resolve(directory, file.path), file.sizeBytes);
      else if (environment?.description.sha256 === sha256)
        await conversation.sendData('file', environment.text);
      else if (environment !== undefined && shared !== undefined)
        await sendFile(conversation, resolve(environment.directory, shared.path), shared.sizeBytes);
      else throw new ConversationEnd('unknown file');
    }
  }

  async #describe(file: FileEntry): Promise<InputFile> {
    const isShared = this.#options.sharedFiles?.some((name) => isIn(file.path, name)) === true;
    const sha256 = await this.#hashOf(file);
    return { ...file, sha256, ...(isShared && { isShared, mode: file.mode & 0o555 }) };
  }

  #hashOf({ path, sizeBytes, modifiedAtMs = 0 }: FileEntry): Promise<string> {
    const key = `${path} ${sizeBytes} ${modifiedAtMs}`;
    const known = this.#hashes.get(key);
    if (known !== undefined) return known;
    const hash = this.#hashing.then(() => hashFile(resolve(this.#options.directory, path), sizeBytes));
    this.#hashing = hash.catch(() => this.#hashes.delete(key));
    this.#hashes.set(key, hash);
    return hash;
  }
}

function describeStdin(path: string): InputFile {
  return { path: 'stdin', sizeBytes: statSync(path).size, mode: 0o600, sha256: noHash };
}

/** `> out/a` needs its folder. But a job that makes the folder itself would fail if it were there. */
function resultFolders({ command, returns, patterns = [] }: Job): readonly string[] {
  if (/\b(mkdir|clone|mv|cp -\w*[arR]\w*)\b/.test(command)) return [];
  const folders = returns
    .filter((path) => !patterns.some(({ name, glob }) => name === path && hasWildcard(posix.dirname(glob))))
    .map((path) => posix.dirname(plainPath(path)));
  return folders.filter((folder) => folder !== '.' && command.includes(`${folder}/`));
}
