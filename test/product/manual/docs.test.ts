import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { indexPage, sectionsOf } from '../../../scripts/site/contents.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(root + path, 'utf8');

/** The paths of the project's own files. A downloaded archive has no git that could list them. */
function filesBelow(folder: string): string[] {
  return readdirSync(root + folder, { withFileTypes: true }).flatMap((entry) => {
    if (['.git', '.work', 'coverage', 'dist', 'node_modules'].includes(entry.name)) return [];
    if (entry.isDirectory()) return filesBelow(`${folder}${entry.name}/`);
    return entry.isFile() && !entry.name.endsWith('.log') ? folder + entry.name : [];
  });
}
const files = filesBelow('');

test.each([
  ['README.md', 'examples/01-first-pool/main.ts'],
  ['docs/rserpool/messages.md', 'examples/02-failover/main.ts'],
])('the first program of %s is %s, which CI runs', (page, example) => {
  const shown = /```ts\n([\s\S]*?)```/.exec(read(page))?.[1];
  const [, ...code] = read(example).split('\n'); // its first line says what it is
  expect(shown).toBe(code.join('\n'));
});

test('the stores of the manual are the files that CI runs against their databases', () => {
  const section = /^## Stores\n([^]*?)^## /m.exec(read('docs/rpc/named-sessions.md'))?.[1] ?? '';
  const withoutFirstLine = (path: string): string => read(path).replace(/.*\n/, '');
  expect(Array.from(section.matchAll(/```\w+\n([^]*?)```/g), ([, code]) => code)).toEqual([
    read('examples/chat/server/schema.sql'),
    ...['examples/chat/server/store.ts', 'examples/redis-store/store.ts'].map(withoutFirstLine),
  ]);
});

const links = files
  .filter((path) => path.endsWith('.md'))
  .flatMap((page) =>
    Array.from(
      read(page).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g),
      ([link, path = '', anchor]) => ({
        text: `${page}: ${link}`,
        anchor,
        target: path === '' ? page : posix.join(posix.dirname(page), path),
      }),
    ),
  );

test('every link between pages leads to a file, and to a heading of it', () => {
  const broken = links.filter(
    ({ target, anchor }) =>
      !existsSync(root + target) || (anchor !== undefined && !anchorsOf(target).includes(anchor)),
  );
  expect(broken).toEqual([]);
});

test('the index lists every page of the manual once, so the site has it too', () => {
  const listed = sectionsOf(read(indexPage)).flatMap(({ pages }) => pages.map(({ path }) => path));
  const pages = files.filter((path) => /^docs\/.*\.md$/.test(path) && path !== indexPage);
  expect(listed.filter((path) => path.startsWith('docs/')).sort()).toEqual(pages.sort());
});

test('every page that a comment, a help text or an error message cites exists', () => {
  const cited = files
    .filter((path) => /^(packages\/[^/]+\/src|deploy|scripts)\//.test(path))
    .flatMap((path) => [...read(path).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]);
  const broken = cited.filter(
    ([, page = '', anchor]) =>
      !existsSync(root + page) || (anchor !== undefined && !anchorsOf(page).includes(anchor)),
  );
  expect(cited.length).toBeGreaterThan(20);
  expect(broken.map(([text]) => text)).toEqual([]);
});

const manualPages = files.filter((path) =>
  /^((packages\/[^/]+\/|examples\/.*)?README|SECURITY|docs\/.*)\.md$/.test(path),
);

test('no page names a removed entry point or option', () => {
  const removed =
    /rserpool\/(handler|browser|testing)\b|\b(strictHooks|moveAfterEachCall|callerHeaders|call\.checkpoint)\b|`(strict|unwind)(: true)?`/;
  expect(manualPages.length).toBeGreaterThan(40);
  expect(manualPages.filter((page) => removed.test(read(page)))).toEqual([]);
});

test('only the pages on upgrades and stored formats speak of releases before 1.0.0', () => {
  const pastRelease = /\b(release|version)s? 0\.[1-8]\b|(?<![\d.])0\.[1-8]\.0(?!\.?\d)/i;
  const mayDoSo = /^docs\/(operations\/upgrading|reference\/formats\/)/;
  const pages = manualPages.filter((path) => !mayDoSo.test(path));
  expect(pages.filter((page) => pastRelease.test(read(page)))).toEqual([]);
});

// The name is not ours on npm, and npx runs whatever it finds there if a machine lacks the package.
test('npx is never told to fetch rserpool, except on a page that has said how to install it', () => {
  const fetching = /(npx|npm exec|npm x)( -y| --yes| --)* @?rserpool\b/;
  const unguarded = files
    .filter((path) => !path.endsWith('.test.ts'))
    .filter((path) => {
      const text = read(path);
      const first = text.search(fetching);
      const install = /npm install(`| &&|\n| \S+\.tgz)|guide\.md#install/;
      return first >= 0 && !(path.endsWith('.md') && install.test(text.slice(0, first)));
    });
  expect(unguarded).toEqual([]);
});

/** As GitHub makes them of headings. */
function anchorsOf(page: string): string[] {
  return [...read(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}
