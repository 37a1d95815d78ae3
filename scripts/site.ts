import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Application } from 'typedoc';
import { readOptions } from './command-line.ts';
import { repositoryUrl } from './repository.ts';
import { writeDocuments } from './site/documents.ts';
import { modules, useImportNames } from './site/modules.ts';

const help = `Builds a searchable site of the manual and the API reference, in dist/site. Its index.html needs no web server.

  npm run docs:site

docs/README.md gives the pages and their order, and the packages' exports the modules. The exit code is 1 after any warning, such as a broken link.
`;
readOptions(help, {});

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'rserpool-site-'));
try {
  const documents = await writeDocuments(root, folder, repositoryUrl);
  const typedoc = await Application.bootstrapWithPlugins({
    options: join(root, 'typedoc.json'),
    entryPoints: modules.map(({ sourceFile }) => sourceFile.replaceAll(sep, '/')), // as globs
    ...documents,
  });
  useImportNames(typedoc);
  const project = await typedoc.convert();
  if (project !== undefined) {
    typedoc.validate(project);
    await typedoc.generateOutputs(project);
    // TypeDoc copies a linked page that it does not know, and links to the raw Markdown.
    for (const path of [...project.files.getMediaPaths()].filter((each) => each.endsWith('.md')))
      typedoc.logger.error(`${relative(folder, path)} is linked, but is not a page of the site`);
  }
  if (project === undefined || typedoc.logger.hasErrors() || typedoc.logger.hasWarnings())
    process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
