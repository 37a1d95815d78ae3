// Writes into dist/npm what goes to npm: `rserpool`, the library and the command in one package, `@rserpool/sctp`, and `@rserpool/opentelemetry`.
// The first two need no other package: ARCHITECTURE.md says why. `npm run pack` builds before, and packs afterwards.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
// On Windows, some versions of cpSync and rmSync crash on paths outside ASCII (nodejs/node#54476, #56049).
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { bundleFolder, optionalPeers } from './bundle/settings.ts';
import { entryPointsOf, nodeSourcesOf, readManifest, root } from './entry-points.ts';
import type { PublishedPackage } from './entry-points.ts';
import { bundleBrowser, bundleCommonJs, bundleModules } from './npm-packages/bundles.ts';
import { copyEntryTypes } from './npm-packages/copy-types.ts';
import { codeFolders, entryFields } from './npm-packages/entry-fields.ts';
import { author, repository, repositoryUrl } from './repository.ts';

const packages = join(root, 'packages');
/** An argument names a new folder to write instead, for a check that runs beside the users of dist/npm. */
const newFolder = process.argv[2];
const output = newFolder ?? join(root, 'dist/npm');

if (repositoryUrl === undefined)
  console.log('package.json has no repository.url: the packages will not link to the manual');

if (newFolder === undefined) await rm(output, { recursive: true, force: true });
await writeLibrary('sctp');
await writeLibrary('opentelemetry');
await writeRserpool();

/** Writes a package of the workspace with all that it imports from others. */
async function writeLibrary(name: PublishedPackage): Promise<void> {
  const code = join(output, name, codeFolders.node);
  const external = Object.keys(readManifest(name).peerDependencies ?? {});
  await bundleModules(nodeSourcesOf(name), code, external);
  await bundleCommonJs(nodeSourcesOf(name), code, external);
  await writeTypesAndManifest(name);
}

async function writeRserpool(): Promise<void> {
  const to = join(output, 'rserpool');
  const code = join(to, codeFolders.node);
  const peers = Object.keys(optionalPeers);
  await cp(bundleFolder, code, { recursive: true });

  // The simulator sends its own ES modules to threads and other hosts, so it has no second build.
  const builtTwice = Object.entries(nodeSourcesOf('rserpool')).filter(([name]) => name !== 'simulator');
  await bundleCommonJs(Object.fromEntries(builtTwice), code, peers);
  writeFileSync(join(code, 'simulator.cjs'), "module.exports = require('./simulator.js');\n");

  // A page must not get the chunks that the other entries share, which import Node's modules.
  for (const { runsIn, bundleName, sourceFile } of entryPointsOf('rserpool'))
    if (runsIn === 'browser') await bundleBrowser(bundleName, sourceFile, join(to, codeFolders.browser));

  await cp(join(packages, 'cli/bin'), join(to, 'bin'), { recursive: true });
  await cp(join(packages, 'cli/wireshark'), join(to, 'wireshark'), { recursive: true });
  await cp(join(packages, 'live-page/dist/live.html'), join(to, 'dist/live.html'));
  await writeTypesAndManifest('rserpool', {
    sideEffects: true, // the command's bundle runs code when it is imported
    bin: { rserpool: 'bin/rserpool.js' },
    imports: { '#package.json': './package.json', '#live.html': './dist/live.html' },
    peerDependencies: optionalPeers,
    peerDependenciesMeta: Object.fromEntries(peers.map((name) => [name, { optional: true }])),
  });
}

/** Also writes the README and the licence. */
async function writeTypesAndManifest(name: PublishedPackage, moreFields: object = {}): Promise<void> {
  const [from, to] = [join(packages, name), join(output, name)];
  for (const { declarationFile } of entryPointsOf(name)) copyEntryTypes(declarationFile, to);
  const bundled = { private: undefined, dependencies: undefined }; // JSON leaves them out
  const manifest = {
    ...readManifest(name),
    ...bundled,
    author,
    repository,
    homepage: repositoryUrl,
    publishConfig: { access: 'public' },
    ...entryFields(name),
    ...moreFields,
  };
  writeFileSync(join(to, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(join(to, 'README.md'), withWholeLinks(readFileSync(join(from, 'README.md'), 'utf8')));
  await cp(join(root, 'LICENSE'), join(to, 'LICENSE'));
  if (existsSync(join(root, 'NOTICE'))) await cp(join(root, 'NOTICE'), join(to, 'NOTICE'));
}

/** A package has no other pages, so links into the repository need its address. Without one they become text. */
function withWholeLinks(page: string): string {
  // All packages are in `packages/NAME`.
  return page.replace(/\[([^\]]+)\]\(\.\.\/\.\.\/([^)]+)\)/g, (_, text: string, path: string) =>
    repositoryUrl === undefined
      ? `${text} (\`${path}\` in the repository)`
      : `[${text}](${repositoryUrl}/blob/HEAD/${path})`,
  );
}
