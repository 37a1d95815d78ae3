import { hash } from 'node:crypto';
import { statSync } from 'node:fs';
import { relative, resolve, sep } from 'node:path';
import type { InputFile } from '../conversation.ts';
import { hashFile } from '../file-transfer.ts';
import { isInAny, listTree } from '../file-tree.ts';
import type { FileDigests } from './sent-file.ts';

type File = Pick<InputFile, 'path' | 'sizeBytes' | 'modifiedAtMs'>;

export const shortDigest = (value: unknown): string =>
  hash('sha256', JSON.stringify(value), 'base64url').slice(0, 12);

/** Files as they are on the disk now. */
export interface InputState {
  /** When the newest one was written, as far as its own time says. */
  readonly modifiedAtMs: number;
  digests(): Promise<FileDigests | undefined>;
  /** Reads the contents only if names, sizes or times differ, so that a copy of the folder counts as unchanged. */
  isSameAs(sent: FileDigests | undefined, sentAtMs: number): Promise<boolean>;
}

/** Digests of the files that jobs get. */
export class SentInputs {
  readonly #directory: string;
  readonly #outputs: { has(path: string): boolean };

  /** @param outputs what the run itself writes, by {@link nameOf}. In a folder that is sent, that would change it each time. */
  constructor(directory: string, outputs: { has(path: string): boolean }) {
    this.#directory = directory;
    this.#outputs = outputs;
  }

  /** The one spelling of a path. */
  nameOf(path: string): string {
    return relative(this.#directory, resolve(this.#directory, path)).replaceAll(sep, '/') || '.';
  }

  /** @returns whether a path is one of these, or below one */
  within(paths: readonly string[]): (path: string) => boolean {
    const names = new Set(paths.map((path) => this.nameOf(path)));
    return (path) => {
      const name = this.nameOf(path);
      return isInAny(name, names) || (names.has('.') && !name.startsWith('../'));
    };
  }

  /** @param extra what else belongs to them */
  digestsOf(files: readonly InputFile[], extra?: string): FileDigests | undefined {
    const inputs = this.#inputsAmong(files);
    if (inputs.length === 0 && extra === undefined) return undefined;
    return [stampOf(inputs, extra), shortDigest([extra, inputs.map(({ path, sha256 }) => [path, sha256])])];
  }

  /** @returns undefined if one of them cannot be listed */
  async stateOf(paths: readonly string[], extra?: string): Promise<InputState | undefined> {
    const found = await this.#list(paths).catch(() => undefined);
    if (found === undefined) return undefined;
    const files = this.#inputsAmong(found);
    const newest = (times: readonly number[]): number => times.reduce((a, b) => Math.max(a, b), 0);
    const touchedAtMs = newest(files.map((file) => file.touchedAtMs));
    const stamp = stampOf(files, extra);
    let reading: Promise<FileDigests | undefined> | undefined;
    const digests = (): Promise<FileDigests | undefined> => (reading ??= this.#read(files, extra));
    return {
      modifiedAtMs: newest(files.map((file) => file.modifiedAtMs)),
      digests,
      // `cp -p` and tar can put other contents under the same size and time, but the time of the inode shows it.
      isSameAs: async (sent, sentAtMs) =>
        (sent?.[0] === stamp && touchedAtMs < sentAtMs) || (await digests())?.[1] === sent?.[1],
    };
  }

  async #list(paths: readonly string[]): Promise<(File & Record<'modifiedAtMs' | 'touchedAtMs', number>)[]> {
    const files = [];
    for (const name of paths) {
      const place = resolve(this.#directory, name);
      const found = statSync(place);
      const inner = found.isDirectory() ? (await listTree(place, ['.'])).files : [{ path: '' }];
      for (const path of inner.map((file) => resolve(place, file.path))) {
        const { size, mtimeMs, ctimeMs } = path === place ? found : statSync(path);
        files.push({ path, sizeBytes: size, modifiedAtMs: mtimeMs, touchedAtMs: ctimeMs });
      }
    }
    return files;
  }

  async #read(files: readonly File[], extra: string | undefined): Promise<FileDigests | undefined> {
    const hashed: InputFile[] = [];
    for (const file of files) {
      const sha256 = await hashFile(resolve(this.#directory, file.path), file.sizeBytes).catch(
        () => 'unreadable',
      );
      hashed.push({ ...file, mode: 0, sha256 });
    }
    return this.digestsOf(hashed, extra);
  }

  /** Each once, in a fixed order. */
  #inputsAmong<Each extends File>(files: readonly Each[]): readonly Each[] {
    const named = new Map(files.map((file) => [this.nameOf(file.path), file]));
    return [...named]
      .filter(
        ([path]) => !isInAny(path, this.#outputs) && !/(^|\/)(\.rserpool-|rserpool-failed\/)/.test(path),
      )
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([path, file]) => ({ ...file, path }));
  }
}

const stampOf = (files: readonly File[], extra: string | undefined): string =>
  shortDigest([extra, files.map(({ path, sizeBytes, modifiedAtMs }) => [path, sizeBytes, modifiedAtMs])]);
