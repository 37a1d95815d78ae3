import { join } from 'node:path';
import { readOptions } from './command-line.ts';
import { root } from './entry-points.ts';
import { buildApiReference } from './site/api-reference.ts';
import { brokenLinksIn } from './site/broken-links.ts';
import { buildManual } from './site/manual.ts';
import { apiFolder } from './site/pages.ts';

const help = `Builds the site in dist/site: the manual with VitePress, and the API reference under api/ with TypeDoc.

  npm run docs:site    builds it
  npm run docs:serve   shows it at http://127.0.0.1:4173

docs/README.md gives the pages and their order, and the packages' exports the modules. The exit code is 1 after a broken link or anchor, or a warning of TypeDoc.
`;
readOptions(help, {});

const siteFolder = join(root, 'dist/site');
buildManual(siteFolder);
const isApiValid = await buildApiReference(join(siteFolder, apiFolder));
const brokenLinks = brokenLinksIn(siteFolder);
for (const problem of brokenLinks) console.error(problem);

if (isApiValid && brokenLinks.length === 0) console.log('Built dist/site. To view it: npm run docs:serve');
else process.exitCode = 1;
