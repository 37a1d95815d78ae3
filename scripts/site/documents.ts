// Copies the manual into a folder, in the form in which TypeDoc reads documents: with titles, an order, and only links that a site can serve.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { indexPage, sectionsOf } from './contents.ts';

const homePage = 'README.md';

export interface Documents {
  readonly readme: string;
  /** The top level of the navigation. */
  readonly projectDocuments: string[];
}

/** @param repositoryUrl links to source files lead there; without it they become text */
export function writeDocuments(root: string, folder: string, repositoryUrl: string | undefined): Documents {
  const read = (page: string): string => readFileSync(join(root, page), 'utf8');
  const sections = sectionsOf(read(indexPage));
  const pages = new Set([homePage, indexPage, ...sections.flatMap((section) => section.pages)]);

  function write(page: string, text: string, frontMatter?: object): string {
    const path = join(folder, page);
    const head = frontMatter === undefined ? '' : `---\n${JSON.stringify(frontMatter)}\n---\n\n`; // JSON is YAML
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, head + withSiteLinks(text, page, pages, repositoryUrl));
    return path;
  }

  cpSync(join(root, 'docs/images'), join(folder, 'docs/images'), { recursive: true });
  for (const page of pages)
    write(page, read(page), page === homePage ? undefined : { title: titleOf(page, read(page)) });
  const sectionPages = sections.map(({ title, text, pages: children }, index) =>
    write(`docs/section-${index}.md`, text, {
      title,
      children: Object.fromEntries(
        children.map((child) => [titleOf(child, read(child)), posix.relative('docs', child)]),
      ),
    }),
  );
  return { readme: join(folder, homePage), projectDocuments: [join(folder, indexPage), ...sectionPages] };
}

function titleOf(page: string, text: string): string {
  const [, title] = /^# (.+)$/m.exec(text) ?? [];
  if (title === undefined) throw new Error(`${page} has no title`);
  return title.replaceAll('`', '');
}

/** TypeDoc would copy a linked source file or folder into the site, where a browser only offers to download it. */
function withSiteLinks(
  text: string,
  page: string,
  pages: ReadonlySet<string>,
  repositoryUrl: string | undefined,
): string {
  const relativeLink = /(?<!!)\[([^[\]]+)\]\((?!https?:|#)([^)#\s]+)(#[^)\s]+)?\)/g;
  return text.replace(relativeLink, (link, label: string, path: string, anchor: string | undefined) => {
    const target = posix.join(posix.dirname(page), path);
    if (pages.has(target) || target.startsWith('docs/images/')) return link;
    if (repositoryUrl !== undefined) return `[${label}](${repositoryUrl}/blob/HEAD/${target}${anchor ?? ''})`;
    return label.includes(target) ? label : `${label} (\`${target}\`)`;
  });
}
