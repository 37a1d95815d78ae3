// The JavaScript of the packages for npm.
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type BuildOptions } from 'esbuild';
import { splitBarrels } from './split-barrels.ts';

/** Source files by the name of their bundle. */
type Entries = Readonly<Record<string, string>>;

const root = fileURLToPath(new URL('../..', import.meta.url));

const common: BuildOptions = {
  absWorkingDir: root,
  conditions: ['@rserpool/source'],
  bundle: true,
  platform: 'node',
  target: 'node20.19',
  logLevel: 'warning',
};

const commonJs: BuildOptions = {
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  sourcesContent: false, // stack traces need no source text, and the maps of the ES modules have it
};

/**
 * Writes bundles with their source maps. A map names its sources relative to its own folder. So esbuild is told that the folder is `dist` of
 * the repository: the sources are then `../packages/NAME/src/...`, wherever the repository and `outdir` are.
 */
async function buildWithMaps(outdir: string, options: BuildOptions): Promise<void> {
  const { outputFiles } = await build({
    ...common,
    ...options,
    outdir: 'dist',
    sourcemap: true,
    write: false,
  });
  mkdirSync(outdir, { recursive: true });
  for (const { path, contents } of outputFiles) writeFileSync(join(outdir, basename(path)), contents);
}

/** Writes NAME.js for each entry and thread, and NAME.cjs for each entry: Jest cannot load ES modules by default. */
export async function bundleLibrary(
  entries: Entries,
  threads: Entries,
  outdir: string,
  external: string[],
): Promise<void> {
  const entryPoints = { ...entries, ...threads };
  const plugins = [splitBarrels(Object.values(entryPoints))];
  await buildWithMaps(outdir, { entryPoints, external, format: 'esm', splitting: true, plugins });

  // esbuild splits only ES modules. The entries share one file, and so their classes. Each runs only when it is required.
  const lines = Object.entries(entries).map(
    ([name, file]) => `exports['${name}'] = () => ({ ...require(${JSON.stringify(file)}) });`,
  );
  await buildWithMaps(outdir, {
    ...commonJs,
    stdin: { contents: lines.join('\n'), resolveDir: root, sourcefile: 'entries.cjs' },
    entryNames: 'library',
    external,
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'bundleUrl' },
    banner: { js: "'use strict';\nconst bundleUrl = require('node:url').pathToFileURL(__filename).href;" },
  });
  for (const name of Object.keys(entries))
    writeFileSync(join(outdir, `${name}.cjs`), `module.exports = require('./library.cjs')['${name}']();\n`);
}

/** Writes NAME.js, which imports nothing, so that a page can also load it without a bundler, and NAME.cjs. */
export async function bundleBrowser(name: string, file: string, outdir: string): Promise<void> {
  const options: BuildOptions = { platform: 'browser', target: 'es2022', entryPoints: { [name]: file } };
  await buildWithMaps(outdir, { ...options, format: 'esm', minify: true });
  await buildWithMaps(outdir, { ...options, ...commonJs });
}

/**
 * The simulator has dependencies, which an application that imports the library must not load. It has no source maps, because it tells its
 * own stack frames from those of a user's policy by the bundle's URL.
 */
export async function bundleSimulator(folder: string, outdir: string, external: string[]): Promise<void> {
  await build({
    ...common,
    entryPoints: {
      simulator: join(folder, 'src/index.ts'),
      'simulation-worker': join(folder, 'src/simulation-worker.ts'),
    },
    outdir,
    external,
    format: 'esm',
    splitting: true,
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
    },
  });
  // The simulator sends its own ES modules to threads and other hosts, so it has no second build.
  writeFileSync(join(outdir, 'simulator.cjs'), "module.exports = require('./simulator.js');\n");
}
