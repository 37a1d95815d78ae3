// The JavaScript of the packages for npm.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type BuildOptions } from 'esbuild';

/** Source files by the name of their bundle. */
type Entries = Readonly<Record<string, string>>;

const common: BuildOptions = {
  conditions: ['@rserpool/source'],
  bundle: true,
  platform: 'node',
  target: 'node20.19',
  logLevel: 'warning',
};

/** Writes NAME.js for each entry and thread, and NAME.cjs for each entry: Jest cannot load ES modules by default. */
export async function bundleLibrary(
  entries: Entries,
  threads: Entries,
  outdir: string,
  external: string[],
): Promise<void> {
  const entryPoints = { ...entries, ...threads };
  await build({ ...common, entryPoints, outdir, external, format: 'esm', splitting: true });

  // esbuild splits only ES modules. The entries share one file, and so their classes. Each runs only when it is required.
  const lines = Object.entries(entries).map(
    ([name, file]) => `exports['${name}'] = () => ({ ...require(${JSON.stringify(file)}) });`,
  );
  await build({
    ...common,
    stdin: { contents: lines.join('\n'), resolveDir: outdir },
    outfile: join(outdir, 'library.cjs'),
    external,
    format: 'cjs',
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'bundleUrl' },
    banner: { js: "'use strict';\nconst bundleUrl = require('node:url').pathToFileURL(__filename).href;" },
  });
  for (const name of Object.keys(entries))
    writeFileSync(join(outdir, `${name}.cjs`), `module.exports = require('./library.cjs')['${name}']();\n`);
}

/** Writes browser.js, which a page can also load without a bundler, and browser.cjs. */
export async function bundleBrowser(file: string, outdir: string): Promise<void> {
  const options = {
    ...common,
    platform: 'browser',
    target: 'es2022',
    entryPoints: [file],
  } satisfies BuildOptions;
  await build({
    ...options,
    format: 'esm',
    minify: true,
    outfile: join(outdir, 'browser.js'),
  });
  await build({ ...options, format: 'cjs', outfile: join(outdir, 'browser.cjs') });
}

/** The simulator has dependencies, which an application that imports the library must not load. */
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
