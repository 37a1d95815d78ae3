import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { brokenLinksIn } from '../../../scripts/site/broken-links.ts';
import { sectionsOf } from '../../../scripts/site/contents.ts';
import { urlOf } from '../../../scripts/site/pages.ts';

test.each([
  ['README.md', '/'],
  ['docs/README.md', '/contents'],
  ['docs/rpc/calls.md', '/rpc/calls'],
  ['CHANGELOG.md', '/CHANGELOG'],
  ['examples/chat/README.md', '/examples/chat/'],
])('the URL of %s is %s', (page, url) => {
  expect(urlOf(page)).toBe(url);
});

test('the pages of a section are the links that begin its rows and items', () => {
  const index = [
    '# Contents',
    '## Start',
    'See [C](c.md).',
    '| [A](a.md) | as [C](c.md) |',
    '- [B](../B.md): more',
  ];
  const pages = [
    { label: 'A', path: 'docs/a.md' },
    { label: 'B', path: 'B.md' },
  ];
  expect(sectionsOf(index.join('\n'))).toEqual([{ title: 'Start', pages }]);
});

test('the check of the built site finds a missing page and a missing anchor', () => {
  const site = mkdtempSync(join(tmpdir(), 'rserpool-site-'));
  onTestFinished(() => rmSync(site, { recursive: true }));
  mkdirSync(join(site, 'rpc'));
  writeFileSync(join(site, 'rpc/calls.html'), '<h2 id="errors"><a href="#errors"></a></h2><a href="../">');
  const links = ['./rpc/calls#errors', './rpc/calls#gone', './rpc/gone', 'https://example.com/gone'];
  writeFileSync(
    join(site, 'index.html'),
    links.map((link) => `<a class="link" href="${link}"></a>`).join(''),
  );

  expect(brokenLinksIn(site)).toEqual([
    'index.html: the link ./rpc/calls#gone leads to no heading',
    'index.html: the link ./rpc/gone leads to no page',
  ]);
});
