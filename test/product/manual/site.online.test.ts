// Installs the site's generator, builds the manual, and searches it.
import { execFileSync, execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { root } from '../../../scripts/entry-points.ts';
import { buildManual, generatorFolder } from '../../../scripts/site/manual.ts';
import { urlOf } from '../../../scripts/site/pages.ts';
import { launchBrowser, missingBrowser } from '../../interop/frameworks/browsers.ts';
import { commandFlags, errorCodes } from './product-names.ts';
import { loadSearch } from './site-search.ts';
import type { Search } from './site-search.ts';

let siteFolder: string;
let search: Search;

beforeAll(async () => {
  siteFolder = mkdtempSync(join(tmpdir(), 'rserpool-site-'));
  execSync('npm ci --include=dev --no-audit --no-fund', { cwd: generatorFolder });
  buildManual(siteFolder);
  search = await loadSearch(siteFolder);
}, 600_000);
afterAll(() => rmSync(siteFolder, { recursive: true }));

const firstThree = (query: string): string[] => search(query).slice(0, 3);

/** The URLs of the page's sections that have a matching line. This reads the Markdown, and so does not depend on the search's own rules. */
function sectionsWith(line: RegExp, page: string): string[] {
  const sections = readFileSync(join(root, page), 'utf8').split(/^#+ /m);
  return sections
    .filter((section) => line.test(section))
    .map((section) => section.slice(0, section.indexOf('\n')).toLowerCase())
    .map((heading) => `${urlOf(page)}#${heading.replace(/[^\w\- ]/g, '').replaceAll(' ', '-')}`);
}

/** The names for which none of the first three results is one of their own sections. If `expected` is empty, the page lacks the name. */
function missesAmong(names: readonly string[], ownSectionsOf: (name: string) => string[]): object[] {
  return names
    .map((name) => ({ name, expected: ownSectionsOf(name), found: firstThree(name) }))
    .filter(({ expected, found }) => !found.some((url) => expected.includes(url)));
}

/** An entry is a table row whose first cell has the code. */
const entriesOfCode = (code: string): string[] =>
  sectionsWith(new RegExp(`^\\|[^|\\n]*\`${code}\``, 'm'), 'docs/reference/errors.md');

/** A definition is a line of a help text that begins with the flag. A mention, such as in a list of shared options, does not count. */
const definitionsOfFlag = (flag: string): string[] =>
  sectionsWith(new RegExp(`^  (-[\\w-]+, )?${flag}(?![\\w-])`, 'm'), 'docs/reference/commands.md');

test('each error code finds its entry among the first three results', () => {
  const codes = errorCodes();
  expect(codes).toEqual(expect.arrayContaining(['no-registrar', 'state-conflict', 'wrong-owner']));
  expect(missesAmong(codes, entriesOfCode)).toEqual([]);
});

test('each flag finds its definition among the first three results', async () => {
  const flags = await commandFlags();
  expect(flags).toEqual(expect.arrayContaining(['--version', '--max-sessions', '--log-level']));
  expect(missesAmong(flags, definitionsOfFlag)).toEqual([]);
});

test.each([
  ["'state-refused',", 'state-refused'],
  ['--max-sessions=', '--max-sessions'],
  ['Health Checks', 'health check'],
])('%s finds the same as %s', (pasted, plain) => {
  expect(firstThree(pasted)).toEqual(firstThree(plain));
});

test.each([
  ['health check', /^\/operations\/(?!upgrading).*#.*(health|probe)/],
  ['rolling upgrade', /^\/operations\/upgrading/],
  ['timeout', /^\/rpc\/.*#.*timeout/],
  ['graceful shutdown', /^\/operations\/.*#.*(shutdown|drain)/],
  ['kubernetes', /^\/operations\/.*kubernetes/],
  ['idempotency key', /^\/rpc\/.*idempotency/],
  ['mutual TLS', /^\/operations\/.*(security|tls)/],
])('%s finds a page on that topic among the first three results', (query, topic) => {
  expect(firstThree(query)).toContainEqual(expect.stringMatching(topic));
});

// `npm run check-types` leaves these files out, because their imports are not installed in the root.
test("the generator's configuration has no type errors", () => {
  const tsc = join(root, 'node_modules/typescript-native/bin/tsc');
  execFileSync(process.execPath, [tsc, '-p', generatorFolder], { stdio: 'inherit' });
});

test.skipIf(lacks(missingBrowser('chromium')))(
  'in a browser, a result has an excerpt and opens at its section',
  async () => {
    const serve = [join(generatorFolder, 'serve.ts'), '--port', '0', '--folder', siteFolder];
    const server = spawn(process.execPath, serve, { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void server.kill());
    const [origin = ''] = /http:\/\/[\d.:]+/.exec(String(await once(server.stdout, 'data'))) ?? [];
    const browser = await launchBrowser('chromium');
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(0);

    await page.goto(`${origin}/reference/commands`, { waitUntil: 'networkidle' });
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').or(page.getByRole('combobox')).fill('state-refused');
    const firstResult = page.locator('a.result').first();
    await firstResult.locator('.excerpt mark', { hasText: 'state-refused' }).first().waitFor();
    await firstResult.click();

    const [url = ''] = search('state-refused');
    expect(entriesOfCode('state-refused')).toContain(url);
    await page.waitForURL(origin + url);
    await page.waitForFunction(
      `Math.abs(document.getElementById(location.hash.slice(1))?.getBoundingClientRect().top) < 200`,
    );
  },
);
