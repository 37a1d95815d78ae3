// Reads the order of the site's pages from the manual's index.
import { posix } from 'node:path';

export const indexPage = 'docs/README.md';

export interface Section {
  readonly title: string;
  /** The section of the index, as a page of its own. */
  readonly text: string;
  /** Paths from the repository's root, in reading order. */
  readonly pages: readonly string[];
}

/** Each second-level heading of the index is a section. Its pages are the links that begin the rows of its tables. */
export function sectionsOf(index: string): Section[] {
  const [, ...sections] = index.split(/^## /m);
  return sections.map((section) => ({
    title: section.slice(0, section.indexOf('\n')),
    text: `# ${section}`,
    pages: Array.from(section.matchAll(/^\| \[[^\]]+\]\(([^)#]+\.md)\)/gm), ([, path = '']) =>
      posix.join(posix.dirname(indexPage), path),
    ),
  }));
}
