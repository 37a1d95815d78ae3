import { largeInputBytes } from '../conversation.ts';
import type { InputFile, JobEnd, JobRequest } from '../conversation.ts';
import { isIn, plainPath } from '../file-transfer.ts';
import type { InputOptions } from './job-inputs.ts';
import { mayRefuseLinks, ScriptSearch } from './link-refusals.ts';

/** A program of the machine may give such a file to one that refuses links. */
const isCompressed = /\.(t?gz|t?bz2?|t?xz|lzma|Z)$/;
/** Paths that are remembered. With more, the run learns again. */
const maxPaths = 100_000;

/** What the jobs of a run do with a large input: nothing is known yet, or one has left it as it was, or one has changed it. */
type Use = 'unknown' | 'reads' | 'changes';

/**
 * Decides which large inputs the jobs on a machine get as hard links to one file. A link differs from a copy in two ways: others see what a
 * job writes, and some programs refuse it. So a job that names such a program gets copies.
 * An attempt that may have suffered from either does not count, and runs again with copies.
 */
export class SharedInputs {
  readonly #options: InputOptions;
  readonly #scripts = new ScriptSearch();
  /** By path, with the first job that got the file. */
  readonly #inputs = new Map<string, { readonly firstSeq: number; use: Use }>();
  /** Jobs that have failed with links. */
  readonly #getCopies = new Set<number>();
  /** A job has failed with copies just as with links, so that links are not suspected again. */
  #areFailuresOwn = false;

  constructor(options: InputOptions) {
    this.#options = options;
  }

  /** @returns the paths that may be links. A file that only this job gets is not worth the risk. */
  async choose(seq: number, { command, variables, files }: JobRequest): Promise<readonly string[]> {
    const { basefiles, directory, environment } = this.#options;
    if (this.#inputs.size > maxPaths) this.#inputs.clear();
    const mayLink = ({ path }: InputFile): boolean => {
      const input = this.#inputs.get(path) ?? { firstSeq: seq, use: 'unknown' };
      this.#inputs.set(path, input);
      const isCommon = input.firstSeq !== seq || basefiles.some((name) => isIn(plainPath(path), name));
      if (!isCommon || this.#getCopies.has(seq)) return false;
      if (input.use !== 'unknown') return input.use === 'reads';
      return !isCompressed.test(path);
    };
    // Two links to one content would be the same file to `cp` and `mv`.
    const paths = new Map(
      large(files)
        .filter(mayLink)
        .map(({ sha256, path }) => [sha256, path]),
    );
    // What other jobs did proves nothing here: a script may unpack its input only for some values.
    const needsCopies =
      paths.size === 0 ||
      [command, ...Object.values(variables)].some(mayRefuseLinks) ||
      (await this.#scripts.findsCall(directory, files)) ||
      (await this.#scripts.findsCall(environment?.directory ?? '', environment?.list ?? []));
    return needsCopies ? [] : [...paths.values()];
  }

  /**
   * Learns from an attempt.
   * @param hasComplained its output says that a program has refused a link
   * @returns why it does not count, if that is so
   */
  judge(
    seq: number,
    { files }: Pick<JobRequest, 'files'>,
    { inputs, exitCode, missing, exceeded }: JobEnd,
    hasComplained: boolean,
  ): string | undefined {
    if (inputs === undefined) return undefined;
    const { linked, changed, isSpoiled } = inputs;
    const learn = (path: string, use: Use): void => {
      const input = this.#inputs.get(path);
      if (input !== undefined && input.use !== 'changes') input.use = use;
    };
    for (const path of changed) learn(path, 'changes');
    if (isSpoiled) {
      this.#getCopies.add(seq);
      return `runs again with its own copy of ${changed[0] ?? 'its inputs'}, because a job has written to the one that it shared`;
    }
    if (hasComplained && linked[0] !== undefined) {
      this.#getCopies.add(seq);
      return `runs again with its own copy of ${linked[0]}, because a program has refused a hard link`;
    }
    const hasFailed = (exitCode !== 0 || missing.length > 0) && exceeded === undefined;
    const suspect = linked.find((path) => this.#inputs.get(path)?.use !== 'reads');
    if (hasFailed && suspect !== undefined && !this.#areFailuresOwn) {
      this.#getCopies.add(seq);
      return `has failed with a hard link to ${suspect}, and runs again with its own copy`;
    }
    if (this.#getCopies.has(seq) && hasFailed && changed.length === 0) this.#areFailuresOwn = true;
    if (!hasFailed && exceeded === undefined) for (const { path } of large(files)) learn(path, 'reads');
    return undefined;
  }
}

const large = (files: readonly InputFile[]): readonly InputFile[] =>
  files.filter(({ sizeBytes }) => sizeBytes >= largeInputBytes);
