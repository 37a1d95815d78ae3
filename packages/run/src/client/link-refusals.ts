// gzip, bzip2, xz and their relatives leave a file with hard links alone. A job may go on without noticing, and end with exit code 0.
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { InputFile } from '../conversation.ts';

/** Their names, but not as an extension or as a module of Python. */
const program =
  /(?<![.\w]|import )(g(un)?zip|(un)?pigz|[pl]?b(un)?zip2|(un)?xz|(un)?lzma|(un)?compress)(?![.\w])/;
/** They mind no links if they print, are forced, or read standard input. */
const harmlessCalls = [
  String.raw`${program.source}( +-[\w-]+)* +(-[a-z\d]*[cf][a-z\d]*\b|--stdout|--force|<)`,
  String.raw`(?<!\|)\|\s*${program.source}( +-[\w-]+)* *(?=[;&|)>\n]|$)`,
];
const harmless = new RegExp(harmlessCalls.join('|'), 'g');
/** A larger file counts as data. */
const maxScriptBytes = 262_144;
/** More than a job and its `--env` can have files. */
const maxAnswers = 250_000;

/** Whether code may give a file to one of these programs. It errs towards yes, which only costs a copy. */
export const mayRefuseLinks = (code: string): boolean => program.test(code.replace(harmless, ' '));

/** Whether output has the complaint of one. That of xz is translated, so any counts. */
export function tellsOfRefusal(kind: 'stdout' | 'stderr', data: Uint8Array): boolean {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const words = [' other link', 'more than one hard link', 'more than one link'];
  return [...words, ...(kind === 'stderr' ? ['xz: ', 'lzma: '] : [])].some((text) => bytes.includes(text));
}

/** Looks for these programs in the scripts that jobs are sent. */
export class ScriptSearch {
  /** By SHA-256. */
  readonly #answers = new Map<string, boolean>();

  async findsCall(directory: string, files: readonly InputFile[]): Promise<boolean> {
    if (this.#answers.size > maxAnswers) this.#answers.clear();
    for (const { path, sizeBytes, sha256 } of files) {
      if (sizeBytes > maxScriptBytes) continue;
      const isFound = this.#answers.get(sha256) ?? (await hasCall(resolve(directory, path)));
      this.#answers.set(sha256, isFound);
      if (isFound) return true;
    }
    return false;
  }
}

const hasCall = (path: string): Promise<boolean> =>
  readFile(path, 'latin1').then(
    (text) => !text.includes('\0') && mayRefuseLinks(text),
    () => true,
  );
