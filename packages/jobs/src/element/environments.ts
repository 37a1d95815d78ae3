import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { outputOf } from '@rserpool/runtime/child-process';
import { ConversationEnd, environmentSchema, parseText } from '../conversation.ts';
import type { InputFile } from '../conversation.ts';
import { restoreLayout, withoutLinked } from '../file-tree.ts';
import { removeFolder, withSpace } from './disk-space.ts';
import type { FileStore } from './file-store.ts';
import type { JobProcesses, ProcessEnd } from './job-processes.ts';

/** Environments that an element keeps for further jobs. With more, those go first that were not used for the longest time. */
const maxKeptBytes = 8_589_934_592;
/** An environment that no job has used for this time is removed. */
const keptForMs = 86_400_000;
/** The last part of a set-up's output, which is shown if it fails. */
const maxSetupOutputBytes = 16_384;

/** What a set-up has left, and how it has ended. */
interface SetupResult {
  readonly folder: string;
  readonly sizeBytes: number;
  readonly end: ProcessEnd;
  readonly output: Uint8Array;
}

interface Kept {
  /** Rejects if the user is lost that sends the files. */
  readonly made: Promise<SetupResult>;
  sizeBytes: number;
  /** Jobs that wait for it or are copying it. */
  users: number;
  timer?: NodeJS.Timeout;
}

/** Folders that were set up for jobs, by their content before. Each job gets a copy, so that jobs never see each other. */
export class Environments {
  readonly #folder: string;
  readonly #files: FileStore;
  readonly #processes: JobProcesses;
  readonly #isNeeded: (sha256: string) => boolean;
  /** Least recently used first. */
  readonly #kept = new Map<string, Kept>();

  /** @param isNeeded an environment with such a description stays, also beyond the limit */
  constructor(
    folder: string,
    files: FileStore,
    processes: JobProcesses,
    isNeeded: (sha256: string) => boolean,
  ) {
    this.#isNeeded = isNeeded;
    this.#folder = folder;
    this.#files = files;
    this.#processes = processes;
  }

  /**
   * Copies an environment into the folder of a job. The first job that needs it sets it up, and the others wait.
   * @param description the file that describes it
   * @param signal aborted when the job's user is lost
   * @param receive gets missing files from the user
   * @returns undefined, or how the set-up has failed
   */
  async place(
    description: InputFile,
    folder: string,
    signal: AbortSignal,
    receive: (missing: readonly InputFile[]) => Promise<void>,
  ): Promise<SetupResult | undefined> {
    const key = description.sha256;
    for (;;) {
      const others = this.#kept.get(key);
      const kept = others ?? { made: this.#make(description, signal, receive), sizeBytes: 0, users: 0 };
      this.#kept.delete(key);
      this.#kept.set(key, kept); // now the most recently used
      kept.users++;
      try {
        const result = await kept.made;
        if (hasFailed(result.end)) return result;
        kept.sizeBytes = result.sizeBytes;
        // It shares the content where the file system can.
        const copy = (): Promise<unknown> => outputOf('cp', ['-RPp', `${result.folder}/.`, folder]);
        await withSpace(this.#folder, result.sizeBytes, () => this.#files.clear(true), copy);
        return undefined;
      } catch (thrown) {
        if (others === undefined || !(thrown instanceof ConversationEnd)) throw thrown;
        // The user of another job was lost, so this one has to send the files.
      } finally {
        kept.users--;
        this.trim();
        clearTimeout(kept.timer);
        if (this.#kept.get(key) === kept)
          kept.timer = setTimeout(() => this.#remove(key, kept), keptForMs).unref();
      }
    }
  }

  /** What fails is not kept, so that the next job tries again. */
  async #make(
    description: InputFile,
    signal: AbortSignal,
    receive: (missing: readonly InputFile[]) => Promise<void>,
  ): Promise<SetupResult> {
    let output = Buffer.alloc(0);
    let [folder, isGood] = ['', false];
    try {
      folder = await mkdtemp(join(this.#folder, 'environment-'));
      await this.#files.place([description], folder, receive);
      const list = join(folder, description.path);
      const { files, layout, setup } = parseText(environmentSchema, await readFile(list, 'utf8'));
      await rm(list);
      restoreLayout(folder, layout);
      await this.#files.place(withoutLinked(files, layout), folder, receive);
      const end = await this.#processes.run(
        { command: setup, variables: {} },
        {
          folder,
          signal,
          tell: (text) => (output = Buffer.concat([output, Buffer.from(`the set-up ${text}\n`)])),
          onOutput: async (_, stream) => {
            for await (const part of stream)
              output = Buffer.concat([output, part as Buffer]).subarray(-maxSetupOutputBytes); // there is no encoding
          },
        },
      );
      if (signal.aborted) throw new ConversationEnd('the user was lost during the set-up');
      const usage = await outputOf('du', ['-sk', folder]);
      isGood = !hasFailed(end);
      return { folder, end, output, sizeBytes: 1_024 * Number.parseInt(usage) };
    } finally {
      if (!isGood) {
        this.#kept.delete(description.sha256);
        if (folder !== '') await removeFolder(folder);
      }
    }
  }

  /** Removes what is beyond the limit. */
  trim(): void {
    this.#makeRoom(maxKeptBytes, true);
  }

  /** Removes those that no job is using. */
  clear(keepsNeeded: boolean): void {
    this.#makeRoom(-1, keepsNeeded);
  }

  #makeRoom(mostBytes: number, keepsNeeded: boolean): void {
    let keptBytes = 0;
    for (const { sizeBytes } of this.#kept.values()) keptBytes += sizeBytes;
    for (const [key, kept] of this.#kept) {
      if (keptBytes <= mostBytes) return;
      if (kept.users > 0 || (keepsNeeded && this.#isNeeded(key))) continue;
      keptBytes -= kept.sizeBytes;
      this.#remove(key, kept);
    }
  }

  #remove(key: string, kept: Kept): void {
    if (this.#kept.get(key) !== kept) return;
    this.#kept.delete(key);
    clearTimeout(kept.timer);
    void kept.made.then(({ folder }) => removeFolder(folder));
  }
}

const hasFailed = ({ exitCode, signal }: ProcessEnd): boolean => exitCode !== 0 || signal !== 0;
