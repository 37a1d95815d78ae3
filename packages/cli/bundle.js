// Bundles the command and everything that it needs into dist/bundle. Node starts it in half the time, because it no longer opens 400 files,
// and whoever installs the package `rserpool` gets nothing else from npm.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const file = (path) => fileURLToPath(new URL(path, import.meta.url));
const root = file('../..');
const outdir = file('dist/bundle');
const commit = spawnSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).stdout;

const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: {
    index: file('src/index.ts'),
    // What runs in threads needs its own file beside the bundle: the pool element (packages/pool/src/pool-element/worker-agent.ts) and simulations.
    'element-agent-worker': file('../pool/src/pool-element/element-agent-worker.ts'),
    'simulation-worker': file('../simulator/src/simulation-worker.ts'),
    'measurement-site': file('../simulator/src/measurement/measurement-site.ts'),
    // So do the program of the demo's processes, and what the demo imports into them.
    'demo-member': file('../demo/src/demo-member.ts'),
    unpluggable: file('../demo/src/unpluggable.ts'),
  },
  outdir,
  conditions: ['@rserpool/source'],
  external: ['koffi', 'vega', 'vega-lite'], // few people need these: for system calls, and for the plots of simulations
  bundle: true,
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
  },
  define: { 'process.env.RSERPOOL_BUILT_FROM': JSON.stringify(commit?.trim() || 'unknown') }, // for the tables of `sim`
  splitting: true,
  metafile: true,
  sourcemap: true,
  platform: 'node',
  format: 'esm',
  target: 'node20.19',
  logLevel: 'warning',
});

// `rserpool run` sends its worker through ssh, so that is one small file, which Node can run from memory.
const worker = await build({
  absWorkingDir: root,
  entryPoints: [file('../jobs/src/private-pool/worker.ts')],
  outfile: join(outdir, 'job-worker.cjs'),
  conditions: ['@rserpool/source'],
  external: ['koffi'],
  bundle: true,
  minify: true,
  define: { 'import.meta.url': '"file:///job-worker.cjs"' },
  metafile: true,
  platform: 'node',
  format: 'cjs',
  target: 'node20.19',
  logLevel: 'warning',
});

function packageIn(folder) {
  const { name, version } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
  return { name, version, folder };
}

/** Licences want their text beside the code. */
function licenceText({ name, version, folder }) {
  const text = readdirSync(join(root, folder)).find((entry) => /^licen[cs]e/i.test(entry));
  if (text === undefined) throw new Error(`${name} comes without the text of its licence`);
  return `${name} ${version}\n\n${readFileSync(join(root, folder, text), 'utf8').trim()}\n`;
}

const folders = Object.keys({ ...metafile.inputs, ...worker.metafile.inputs }).map(
  (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0],
);
const bundled = new Set(['node_modules/preact', ...folders.filter(Boolean)]); // preact is in the live page
const packages = [...bundled].sort().map(packageIn);
const licences = 'third-party-licences.txt';
const texts = packages.map(licenceText);
writeFileSync(join(outdir, licences), texts.join(`\n${'-'.repeat(80)}\n\n`));
const inventory = 'third-party-packages.json'; // for audits, which cannot look into a bundle
writeFileSync(join(outdir, inventory), `${JSON.stringify(packages, null, 2)}\n`);

const outputs = Object.keys({ ...metafile.outputs, ...worker.metafile.outputs });
const written = new Set([licences, inventory, ...outputs.map((path) => basename(path))]);
for (const name of readdirSync(outdir)) if (!written.has(name)) unlinkSync(join(outdir, name));
