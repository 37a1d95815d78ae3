// Patterns in `--return`: `*`, `?` and `[a-z]`, as in the shell. None of them matches a slash, or the dot that begins a name.
import { existsSync, readdirSync } from 'node:fs';
import { posix, resolve } from 'node:path';

/** A name in `returns` that has wildcards. A file with that very name comes first. */
export interface ReturnPattern {
  readonly name: string;
  /** The name with a backslash before each character that only looks like a wildcard. */
  readonly glob: string;
}

interface Returning {
  readonly patterns?: readonly ReturnPattern[] | undefined;
}

/** An escaped character, a wildcard, or any other character. */
const tokens = /\\(.)|(\*+|\?|\[[!^]?[^/][^\]/]*\])|./gsu;

/** For the values of a job, which are never patterns. */
export const withoutWildcards = (text: string): string => text.replace(/[\\*?[\]]/g, '\\$&');

export const hasWildcard = (glob: string): boolean =>
  [...glob.matchAll(tokens)].some(([, , wildcard]) => wildcard !== undefined);

/** What all matches begin with. */
export function beforeWildcard(glob: string): string {
  const first = [...glob.matchAll(tokens)].find(([, , wildcard]) => wildcard !== undefined);
  return unescaped(glob.slice(0, first?.index));
}

/** The files and folders that there are for one of a job's `returns`. */
export function returnedPaths(directory: string, { patterns }: Returning, name: string): readonly string[] {
  if (existsSync(resolve(directory, name))) return [name];
  const glob = patterns?.find((pattern) => pattern.name === name)?.glob;
  if (glob === undefined) return [];
  let paths = [glob.startsWith('/') ? '/' : '.'];
  for (const segment of segmentsOf(glob)) {
    const matcher = hasWildcard(segment) ? matcherOf(segment) : undefined;
    paths = paths.flatMap((folder) =>
      (matcher === undefined
        ? [unescaped(segment)]
        : namesIn(resolve(directory, folder)).filter((entry) => matcher.test(entry))
      ).map((entry) => posix.join(folder, entry)),
    );
  }
  return paths.filter((path) => existsSync(resolve(directory, path)));
}

/** @returns for a relative path, the paths that match a pattern, and that it is or lies below */
export function matchesAround({ patterns = [] }: Returning): (path: string) => readonly string[] {
  const all = patterns.map(({ glob }) => segmentsOf(glob).map(matcherOf));
  return (path) => {
    const names = segmentsOf(path);
    return all
      .filter((matchers) => matchers.every((matcher, index) => matcher.test(names[index] ?? '/')))
      .map(({ length }) => names.slice(0, length).join('/'));
  };
}

const unescaped = (glob: string): string => glob.replace(/\\(.)/gs, '$1');

const segmentsOf = (path: string): readonly string[] =>
  path.split('/').filter((name) => name !== '' && name !== '.');

function matcherOf(segment: string): RegExp {
  const literal = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
  const source = segment.replace(tokens, (token, escaped?: string, wildcard?: string) => {
    if (wildcard === undefined) return literal(escaped ?? token);
    if (!wildcard.startsWith('[')) return wildcard === '?' ? '[^/]' : '[^/]*';
    const [, not = '', members = ''] = /^\[([!^]?)(.+)\]$/su.exec(wildcard) ?? [];
    const set = members.replace(/(.)(?:-(.))?/gsu, (_, first: string, last: string = first) =>
      first <= last ? `${literal(first)}-${literal(last)}` : '',
    );
    return not === '' ? `[${set}]` : `[^/${set}]`;
  });
  return new RegExp(`^${segment.startsWith('.') ? '' : '(?!\\.)'}${source}$`, 'u');
}

/** What is no folder, or may not be read, has no matches. */
function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}
