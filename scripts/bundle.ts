// Bundles all that `rserpool` runs in Node as ES modules into packages/cli/dist/bundle: the library, the command, and their threads and
// child processes. They share chunks, so the package has each engine once, and needs nothing else from npm.
// scripts/npm-packages.ts copies the folder into the package.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { directImports } from './bundle/direct-imports.ts';
import { fewerChunks, withoutUnusedChunks } from './bundle/fewer-chunks.ts';
import { nodeRequire } from './bundle/node-require.ts';
import { bundleFolder, forNode, optionalPeers } from './bundle/settings.ts';
import { thirdPartyFiles } from './bundle/third-party.ts';
import { nodeSourcesOf, root } from './entry-points.ts';

const source = (path: string): string => join(root, 'packages', path);
const git = spawnSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' });
const commit = git.status === 0 ? git.stdout.trim() : 'unknown';
const external = Object.keys(optionalPeers);

const programs = {
  command: source('cli/src/index.ts'),
  'measurement-site': source('simulator/src/measurement/measurement-site.ts'),
  'demo-member': source('demo/src/demo-member.ts'),
};

const modules = await build({
  ...forNode,
  entryPoints: {
    ...nodeSourcesOf('rserpool'),
    ...programs,
    'element-agent-worker': source('pool/src/pool-element/element-agent-worker.ts'),
    'simulation-worker': source('simulator/src/simulation-worker.ts'),
    unpluggable: source('demo/src/unpluggable.ts'), // the demo imports it into its processes
  },
  outdir: bundleFolder,
  external,
  format: 'esm',
  splitting: true,
  define: { 'process.env.RSERPOOL_BUILT_FROM': JSON.stringify(commit) }, // for the tables of `sim`
  plugins: [fewerChunks(Object.values(programs)), directImports(), nodeRequire()],
  metafile: true,
  write: false,
});

// `rserpool run` sends its worker through ssh, so that is one small file, which Node can run from memory.
const jobWorker = await build({
  ...forNode,
  entryPoints: [source('jobs/src/private-pool/worker.ts')],
  outfile: join(bundleFolder, 'job-worker.cjs'),
  external,
  format: 'cjs',
  minify: true,
  define: { 'import.meta.url': '"file:///job-worker.cjs"' },
  metafile: true,
  write: false,
});

const files = new Map([
  ...modules.outputFiles.map(({ path, text }) => [basename(path), withoutUnusedChunks(text)] as const),
  ...jobWorker.outputFiles.map(({ path, text }) => [basename(path), text] as const),
  ...thirdPartyFiles(Object.keys({ ...modules.metafile.inputs, ...jobWorker.metafile.inputs })),
]);
mkdirSync(bundleFolder, { recursive: true });
for (const [name, text] of files) writeFileSync(join(bundleFolder, name), text);
for (const name of readdirSync(bundleFolder)) if (!files.has(name)) unlinkSync(join(bundleFolder, name));
