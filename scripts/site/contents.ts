// Reads the order of the site's pages from the manual's index.
import { posix } from 'node:path';

export const indexPage = 'docs/README.md';

export interface ListedPage {
  /** The text of its link in the index, as Markdown. */
  readonly label: string;
  /** From the repository's root. */
  readonly path: string;
}

export interface Section {
  readonly title: string;
  /** In reading order. */
  readonly pages: readonly ListedPage[];
}

const leadingLink = /^(?:\||[-*]|\d+\.) +\[([^\]]+)\]\(([^)#:]+\.md)\)/gm;

/** Each second-level heading of the index is a section. Its pages are the links that begin its table rows or list items. */
export function sectionsOf(index: string): Section[] {
  const [, ...sections] = index.split(/^## /m);
  return sections.map((section) => ({
    title: section.slice(0, section.indexOf('\n')).trim(),
    pages: Array.from(section.matchAll(leadingLink), ([, label = '', path = '']) => ({
      label,
      path: posix.join(posix.dirname(indexPage), path),
    })),
  }));
}
