// A job with a file outside of the working directory gets a folder that stands for `/`, and runs at the place of the working directory in
// it. So `..` leads where it leads here, and the command only needs that folder before the absolute paths.
import { posix } from 'node:path';
import { isBelow } from '../conversation.ts';
import type { JobEnd, JobRequest, Layout } from '../conversation.ts';
import { plainPath } from '../file-transfer.ts';
import { beforeWildcard, withoutWildcards } from '../engine/globs.ts';
import type { ReturnPattern } from '../engine/globs.ts';

type Move = (path: string) => string;

/** What a path follows in a command: the start of a word, `--in=`, `-I`, or quotes after these. */
const beforePath = String.raw`(?<=(?:^|[\s=:,;<>|&(@\x60])['"]*(?:[-+]\w['"]*)?)`;
const afterPath = String.raw`(?!['"]*[\p{L}\p{N}_.+-])`;

/**
 * @param named the job's inputs, as the user has written them
 * @returns the request with all paths from `/`, or as it is if they are below the working directory
 * @throws Error if a path climbs above `/`
 */
export function fromRoot(request: JobRequest, named: readonly string[], directory: string): JobRequest {
  const { command, files, layout, returns, patterns } = request;
  const paths = [...named, ...returns];
  if (paths.every(isBelow)) return request;
  const cwd = directory.slice(1) || '.';
  const tooHigh = paths.find((path) => !path.startsWith('/') && !isBelow(posix.join(cwd, path)));
  if (tooHigh !== undefined) throw new Error(`${tooHigh} has more .. than ${directory} has folders`);
  const move = (path: string, from = directory): string => posix.resolve(from, path).slice(1) || '.';
  return {
    ...request,
    cwd,
    rootAt: offsetsOf(paths, patterns ?? [], command),
    files: [...new Map(moved(files, move).map((file) => [file.path, file])).values()], // `a` may also be named `$PWD/a`
    layout: movedLayout(layout, move),
    returns: returns.map((path) => move(path)),
    patterns: patterns?.map(({ name, glob }) => ({
      name: move(name),
      glob: move(glob, withoutWildcards(directory)),
    })),
  };
}

/** Gives the answer to a request of {@link fromRoot} the paths of this side. @param local the request before that */
export function fromDirectory<File extends { readonly path: string }>(
  { end, files }: { readonly end: JobEnd; readonly files: readonly File[] },
  local: JobRequest,
  directory: string,
): { readonly end: JobEnd; readonly files: readonly File[] } {
  const move: Move = (path) => posix.relative(directory, `/${path}`) || '.';
  const given = [...local.files.map(({ path }) => path), ...local.returns];
  const names = new Map(given.map((path) => [posix.resolve(directory, path), path]));
  const name: Move = (path) => names.get(`/${path}`) ?? move(path);
  return {
    files: moved(files, move),
    end: {
      ...end,
      files: moved(end.files, move),
      layout: movedLayout(end.layout, move),
      missing: end.missing.map(name),
      unasked: end.unasked?.map(name),
    },
  };
}

/** Where the command names an absolute one of these paths, something below it, or what a pattern begins with. */
function offsetsOf(paths: readonly string[], patterns: readonly ReturnPattern[], command: string): number[] {
  const find = (text: string, after: string): readonly number[] => {
    if (!text.startsWith('/')) return [];
    // Quotes can begin and end anywhere: `{.}.out` is `'/my data/a'.out`.
    const spelling = text.replace(
      /./gsu,
      (each, at: number) => (at === 0 ? '' : `['"]*`) + RegExp.escape(each),
    );
    return [...command.matchAll(new RegExp(beforePath + spelling + after, 'gu'))].map(({ index }) => index);
  };
  const offsets = [
    ...paths
      .flatMap((path) => [path.replace(/\/+$/, ''), plainPath(path)])
      .flatMap((text) => find(text, afterPath)),
    ...patterns.flatMap(({ glob }) => find(beforeWildcard(glob).replace(/^\/$/, ''), '')),
  ];
  return [...new Set(offsets)].sort((a, b) => a - b);
}

const moved = <Entry extends { readonly path: string }>(entries: readonly Entry[], move: Move): Entry[] =>
  entries.map((entry) => ({ ...entry, path: move(entry.path) }));

const movedLayout = (layout: Layout | undefined, move: Move): Layout | undefined =>
  layout && { folders: moved(layout.folders, move), links: moved(layout.links, move) };
