// Copies the manual into a folder, in the form in which TypeDoc reads documents: with titles, an order, and only links that a site can serve.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { dirname, join, posix } from 'node:path';
import { indexPage, sectionsOf } from './contents.ts';

const homePage = 'README.md';

export interface Documents {
  readonly readme: string;
  /** The top level of the navigation. */
  readonly projectDocuments: string[];
}

/** @param repositoryUrl links to source files lead there; without it they become text */
export async function writeDocuments(
  root: string,
  folder: string,
  repositoryUrl: string | undefined,
): Promise<Documents> {
  const read = (page: string): string => readFileSync(join(root, page), 'utf8');
  const sections = sectionsOf(read(indexPage));
  const pages = new Set([homePage, indexPage, ...sections.flatMap((section) => section.pages)]);

  function write(page: string, text: string): string {
    const path = join(folder, page);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, withGitHubAnchors(withSiteLinks(text, page, pages, repositoryUrl)));
    return path;
  }

  await cp(join(root, 'docs/images'), join(folder, 'docs/images'), { recursive: true });
  for (const page of pages)
    write(page, (page === homePage ? '' : frontMatter(titleOf(page, read(page)))) + read(page));
  const sectionPages = sections.map(({ title, text, pages: children }, index) => {
    const titled = children.map((child): Child => [
      titleOf(child, read(child)),
      posix.relative('docs', child),
    ]);
    return write(`docs/section-${index}.md`, frontMatter(title, titled) + text);
  });
  return { readme: join(folder, homePage), projectDocuments: [join(folder, indexPage), ...sectionPages] };
}

type Child = readonly [title: string, path: string];

/** YAML in block style, since TypeDoc silently ignores front matter that contains a brace. */
function frontMatter(title: string, children: readonly Child[] = []): string {
  const entries = children.map(([name, path]) => `  ${JSON.stringify(name)}: ${path}`);
  return [
    '---',
    `title: ${JSON.stringify(title)}`,
    ...(entries.length > 0 ? ['children:', ...entries] : []),
    '---',
    '',
    '',
  ].join('\n');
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
  const relativeLink = /(?<!!)\[((?:[^[\]]|\[[^[\]]*\])+)\]\((?!https?:|#)([^)#\s]+)(#[^)\s]+)?\)/g;
  return text.replace(relativeLink, (link, label: string, path: string, anchor: string | undefined) => {
    const target = posix.join(posix.dirname(page), path);
    if (pages.has(target) || target.startsWith('docs/images/')) return link;
    if (repositoryUrl !== undefined) return `[${label}](${repositoryUrl}/blob/HEAD/${target}${anchor ?? ''})`;
    return label.includes(target) ? label : `${label} (\`${target}\`)`;
  });
}

/** Makes the manual's anchors, which are GitHub's, work in TypeDoc. That leaves code out of a heading's anchor, and shortens a run of hyphens. */
function withGitHubAnchors(text: string): string {
  const codeBlockOrHeading = /^ *```[^]*?^ *```|^#+ .*/gm;
  return text
    .replace(codeBlockOrHeading, (match) => (match.startsWith('#') ? match.replaceAll('`', '') : match))
    .replace(/(\]\((?!https?:)[^)#\s]*#[\w-]*?)--+/g, '$1-');
}
