// The wildcards of `--return` are those of bash with `globstar`: `*`, `?`, `[a-z]` and `**`. All other characters stand for themselves.
import picomatch from 'picomatch/posix.js';

/** A name in `returns` that has wildcards. A file with that very name comes first. */
export interface ReturnPattern {
  readonly name: string;
  /** The name with a backslash before each character that only looks like a wildcard. */
  readonly glob: string;
}

/** What a glob asks of the names between its slashes. */
export type Segment =
  | { readonly type: 'name'; readonly name: string }
  | { readonly type: 'wildcard'; readonly matches: (name: string) => boolean }
  /** Any number of folders, or none. */
  | { readonly type: 'globstar' };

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

export function segmentsOf(glob: string): readonly Segment[] {
  return namesOf(glob).map((text, index, all): Segment => {
    if (isGlobstar(text, index, all)) return { type: 'globstar' };
    if (!hasWildcard(text)) return { type: 'name', name: unescaped(text) };
    const expression = picomatch.makeRe(forPicomatch(text), picomatchOptions);
    // Only a dot matches the dot that begins a name. In picomatch, `[!a]` would match it too.
    const matches = (name: string): boolean =>
      name.startsWith('.') === text.startsWith('.') && expression.test(name);
    return { type: 'wildcard', matches };
  });
}

export const namesOf = (path: string): readonly string[] =>
  path.split('/').filter((name) => name !== '' && name !== '.');

/** At the end of a pattern, `**` needs no search: like `*` it matches folders, and those are returned whole. */
const isGlobstar = (text: string, index: number, all: readonly string[]): boolean =>
  text === '**' && index < all.length - 1;

const unescaped = (glob: string): string => glob.replace(/\\(.)/gs, '$1');

/** With the flags, `?` matches any one character, also a line break or an emoji. */
const picomatchOptions = { flags: 'su', fastpaths: false, literalBrackets: false, noglobstar: true };

/** picomatch also reads quotes, braces and parts of regular expressions, which in `plot (1)+*.png` belong to the name. */
function forPicomatch(text: string): string {
  return text.replace(tokens, (token, escaped?: string, wildcard?: string) => {
    if (wildcard === undefined) return literal(escaped ?? token);
    const [, not, members] = /^\[([!^]?)(.+)\]$/su.exec(wildcard) ?? [];
    return members === undefined ? wildcard : `[${not === '' ? '' : '^'}${literal(members)}]`;
  });
}

/** Writes punctuation by its code, because picomatch drops some backslashes. A hyphen stays, for ranges. */
const literal = (text: string): string =>
  text.replace(/[^\w\P{ASCII}-]/gu, (each) => `\\x${each.charCodeAt(0).toString(16).padStart(2, '0')}`);
