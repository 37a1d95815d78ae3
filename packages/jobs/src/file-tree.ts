import * as fs from 'node:fs';
import { lstat, readdir, readlink, stat } from 'node:fs/promises';
import { dirname, join, posix, relative, resolve, sep } from 'node:path';
import type { FileEntry, Layout } from './conversation.ts';
import { hasCode } from './errors.ts';
import { isIn, plainPath } from './file-transfer.ts';

/** A folder with more files and folders is an error. With links, a few folders can contain each other very often. */
const maxListedFiles = 100_000;

export interface FileTree {
  /** Also those that links lead to. */
  readonly files: FileEntry[];
  readonly layout: Layout;
  /** What cannot travel: sockets, pipes, and links that lead out of the folder and nowhere. */
  readonly skipped: string[];
}

interface ListOptions {
  readonly withInodes?: boolean;
  readonly maxFiles?: number;
  /** Leaves out files and folders. For a link it is asked twice: about the link, and about its target. */
  readonly isWanted?: (realPath: string) => boolean;
}

/**
 * Files, and everything below folders, in a fixed order and with `/` on all systems. Links that leave their folder count as what they lead to.
 * @throws an Error of Node if there is no such path; an Error if it is a device or the like
 */
export async function listTree(
  root: string,
  paths: readonly string[],
  { maxFiles = maxListedFiles, isWanted, withInodes = false }: ListOptions = {},
): Promise<FileTree> {
  const tree: FileTree = { files: [], layout: { folders: [], links: [] }, skipped: [] };
  const listed = new Set<string>();

  /** @param top links stay links within this folder; undefined behind a link that stays one */
  async function add(
    path: string,
    found: fs.Stats | undefined,
    top: string | undefined,
    around: readonly string[],
  ): Promise<void> {
    if (listed.has(path)) return;
    if (listed.add(path).size > maxFiles) throw new Error(`${path} is one of more than ${maxFiles} files`);
    if (found?.isFile() === true) {
      const file = { path, sizeBytes: found.size, mode: modeOf(found), modifiedAtMs: found.mtimeMs };
      tree.files.push(withInodes ? { ...file, inode: found.ino, bornAtMs: bornAtMs(found) } : file);
      return;
    }
    const folder = found?.isDirectory() === true ? fs.realpathSync.native(resolve(root, path)) : undefined;
    if (found === undefined || folder === undefined || around.includes(folder)) {
      if (around.length === 0) throw new Error(`${path} is neither a file nor a folder`);
      if (top !== undefined) tree.skipped.push(path);
      return;
    }
    if (top !== undefined && path !== '.') tree.layout.folders.push({ path, mode: modeOf(found) });
    for (const name of (await readdir(folder)).sort())
      if (isWanted?.(join(folder, name)) !== false)
        await addEntry(posix.join(path, name), top, [...around, folder]);
  }

  async function addEntry(path: string, top: string | undefined, around: readonly string[]): Promise<void> {
    const place = resolve(root, path);
    const entry = await lstat(place).catch((thrown: unknown) => {
      throw path.includes('\uFFFD') ? new Error(`the name of ${path} is not UTF-8`) : thrown;
    });
    if (!entry.isSymbolicLink()) return add(path, entry, top, around);
    const target = await readlink(place);
    const isKept = top !== undefined && sep === '/' && staysIn(top, path, target);
    if (isKept) tree.layout.links.push({ path, target });
    const found = await stat(place).catch((thrown: unknown) => {
      if (!hasCode(thrown, 'ENOENT', 'ELOOP', 'ENOTDIR')) throw thrown;
      return undefined;
    });
    if (found !== undefined && isWanted?.(fs.realpathSync.native(place)) === false) return;
    return add(path, found, isKept || top === undefined ? undefined : path, around);
  }

  for (const path of paths.map(plainPath)) await add(path, await stat(resolve(root, path)), path, []);
  return tree;
}

/** Windows has no execute bit, so there any file may be a script. */
const modeOf = ({ mode }: fs.Stats): number => (process.platform === 'win32' ? 0o755 : mode & 0o777);

/** `..` may only come first: after a name, which can be another link, it could lead anywhere. */
export function staysIn(folder: string, link: string, target: string): boolean {
  if (
    target.startsWith('/') ||
    target
      .replace(/^(\.\.?(\/|$))+/, '')
      .split('/')
      .includes('..')
  )
    return false;
  return isIn(plainPath(posix.join(posix.dirname(link), target)), folder);
}

/** Whether a path is one of these, or below one. */
export function isInAny(path: string, folders: { has(path: string): boolean }): boolean {
  for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1))
    if (folders.has(path.slice(0, end))) return true;
  return false;
}

/** Leaves out the files that are there anyway once the links are. */
export function withoutLinked<T extends { readonly path: string }>(
  files: readonly T[],
  layout: Layout | undefined,
): readonly T[] {
  const links = new Set(layout?.links.map(({ path }) => path));
  return files.filter(({ path }) => !isInAny(path, links));
}

export function restoreAttributes(
  path: string,
  { mode, modifiedAtMs }: Pick<FileEntry, 'mode' | 'modifiedAtMs'>,
): void {
  if (modifiedAtMs !== undefined) fs.utimesSync(path, new Date(), new Date(modifiedAtMs));
  fs.chmodSync(path, mode);
}

/** Makes folders and links. The owner may always write into a folder, or no later job could add to it. */
export function restoreLayout(root: string, layout: Layout | undefined): void {
  for (const { path, mode } of layout?.folders ?? [])
    if (fs.mkdirSync(join(root, path), { recursive: true }) !== undefined)
      fs.chmodSync(join(root, path), mode | 0o700);
  for (const { path, target } of layout?.links ?? []) {
    const place = join(root, path);
    // Behind another link, `..` would not lead where the path suggests.
    const climb = /^(\.\.?(\/|$))*/.exec(target)?.[0] ?? '';
    const reached = join(fs.realpathSync(dirname(place)), climb);
    if (relative(reached, fs.realpathSync(join(dirname(place), climb))) !== '')
      throw new Error(`the link ${path} is behind another link`);
    const old = fs.lstatSync(place, { throwIfNoEntry: false });
    if (old?.isSymbolicLink() && fs.readlinkSync(place) === target) continue; // jobs may be using it
    if (old !== undefined) fs.unlinkSync(place);
    fs.symlinkSync(target, place);
  }
}

/**
 * On a shared file system, a file's destination can be its source. Other jobs may have added to it, so it must not be replaced. Two file systems
 * can use the same inode number, which the time of birth shows.
 */
export function isOriginal(root: string, file: Omit<FileEntry, 'sizeBytes'>): boolean {
  const found = file.inode ? fs.statSync(join(root, file.path), { throwIfNoEntry: false }) : undefined;
  if (found === undefined || found.ino !== file.inode || found.mtimeMs < (file.modifiedAtMs ?? 0))
    return false;
  return file.bornAtMs === undefined || (bornAtMs(found) ?? file.bornAtMs) === file.bornAtMs;
}

/** Node gives 0 if the file system has no such time. If the kernel cannot tell it, Node gives the time of the last change, even for the root. */
function bornAtMs({ birthtimeMs }: fs.Stats): number | undefined {
  const root = fs.statSync('/');
  return birthtimeMs > 0 && root.birthtimeMs !== root.ctimeMs ? birthtimeMs : undefined;
}
