// Which files of the repository are on the site, and at which URLs.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../entry-points.ts';
import { indexPage, sectionsOf } from './contents.ts';

export const apiFolder = 'api';
export const imageFolder = 'docs/images';

export const sections = sectionsOf(readFileSync(join(root, indexPage), 'utf8'));

/** The paths of all pages, from the repository's root. */
export const pages: ReadonlySet<string> = new Set([
  'README.md',
  indexPage,
  ...sections.flatMap((section) => section.pages.map(({ path }) => path)),
]);

/**
 * The place of a page or an image among VitePress's sources. It is the path in the repository, without `docs/`. A README is the index of its
 * folder, except for the manual's own, whose place the home page has.
 */
export function sitePathOf(path: string): string {
  if (path === indexPage) return 'contents.md';
  return path.replace(/^docs\//, '').replace(/(?<=^|\/)README\.md$/, 'index.md');
}

/** The URL of a page or an image, from the site's root: `/rpc/calls` for `docs/rpc/calls.md`. */
export function urlOf(path: string): string {
  return `/${sitePathOf(path)}`.replace(/(?<=\/)index\.md$|\.md$/, '');
}

/** The inverse of {@link sitePathOf}, for pages. */
export function pageAt(sitePath: string): string {
  const [page, rival] = [...pages].filter((path) => sitePathOf(path) === sitePath);
  if (page === undefined) throw new Error(`${sitePath} is not a page of the site. List it in ${indexPage}.`);
  if (rival !== undefined) throw new Error(`${page} and ${rival} would have the same URL. Rename one.`);
  return page;
}
