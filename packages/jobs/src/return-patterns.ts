// Finds the matches of the patterns in `--return`: a machine on its disk, and a client in the paths that the machine sends.
import { existsSync, readdirSync } from 'node:fs';
import type { Dirent } from 'node:fs';
import { posix, resolve } from 'node:path';
import { namesOf, segmentsOf } from './engine/globs.ts';
import type { ReturnPattern, Segment } from './engine/globs.ts';

interface Returning {
  readonly patterns?: readonly ReturnPattern[] | undefined;
}

/** Lists a folder. */
type EntriesIn = (folder: string) => readonly Entry[];
type Entry = Pick<Dirent, 'name' | 'isDirectory' | 'isSymbolicLink'>;

/** The files and folders that there are for one of a job's `returns`. A folder comes before what it contains. */
export function returnedPaths(directory: string, { patterns }: Returning, name: string): readonly string[] {
  if (existsSync(resolve(directory, name))) return [name];
  const glob = patterns?.find((pattern) => pattern.name === name)?.glob;
  if (glob === undefined) return [];
  const entriesIn: EntriesIn = (folder) => entriesOnDisk(resolve(directory, folder));
  return expand(glob.startsWith('/') ? '/' : '.', segmentsOf(glob), entriesIn)
    .filter((path) => existsSync(resolve(directory, path)))
    .sort();
}

/** @returns for a relative path, the paths that match a pattern, and that it is or lies below */
export function matchesAround({ patterns = [] }: Returning): (path: string) => readonly string[] {
  const all = patterns.map(({ glob }) => segmentsOf(glob));
  return (path) => {
    const names = namesOf(path);
    const entriesIn: EntriesIn = (folder) => {
      const name = names[namesOf(folder).length];
      return name === undefined ? [] : [{ name, isDirectory: () => true, isSymbolicLink: () => false }];
    };
    return all
      .flatMap((segments) => expand('.', segments, entriesIn))
      .filter((match) => namesOf(match).every((name, index) => name === names[index]));
  };
}

/** @returns paths that match if they exist */
function expand(start: string, segments: readonly Segment[], entriesIn: EntriesIn): readonly string[] {
  let paths = [start];
  for (const segment of segments)
    paths = [...new Set(paths.flatMap((path) => follow(path, segment, entriesIn)))];
  return paths;
}

function follow(folder: string, segment: Segment, entriesIn: EntriesIn): readonly string[] {
  const pathOf = ({ name }: { readonly name: string }): string => posix.join(folder, name);
  if (segment.type === 'name') return [pathOf(segment)];
  const entries = entriesIn(folder);
  if (segment.type === 'wildcard') return entries.filter(({ name }) => segment.matches(name)).map(pathOf);
  const visible = entries.filter(({ name }) => !name.startsWith('.'));
  return [
    folder,
    // A link can be the last of the folders, as in bash. A search below it could go round in circles.
    ...visible.filter((entry) => entry.isSymbolicLink()).map(pathOf),
    ...visible
      .filter((entry) => entry.isDirectory())
      .flatMap((entry) => follow(pathOf(entry), segment, entriesIn)),
  ];
}

/** What is no folder, or may not be read, has no matches. */
function entriesOnDisk(folder: string): readonly Entry[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
