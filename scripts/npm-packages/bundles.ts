// The JavaScript of the packages for npm, other than what scripts/bundle.ts writes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type BuildOptions } from 'esbuild';
import { forNode } from '../bundle/settings.ts';
import { root } from '../entry-points.ts';

/** Source files by the name of their bundle. */
type Entries = Readonly<Record<string, string>>;

const commonJs: BuildOptions = { format: 'cjs', outExtension: { '.js': '.cjs' } };

/** Writes NAME.js for each entry. */
export async function bundleModules(entries: Entries, outdir: string, external: string[]): Promise<void> {
  await build({ ...forNode, entryPoints: entries, outdir, external, format: 'esm', splitting: true });
}

/** Writes NAME.cjs for each entry, because Jest cannot load ES modules by default. */
export async function bundleCommonJs(entries: Entries, outdir: string, external: string[]): Promise<void> {
  // esbuild splits only ES modules. The entries share one file, and so their classes. Each runs only when it is required.
  const lines = Object.entries(entries).map(
    ([name, file]) => `exports['${name}'] = () => ({ ...require(${JSON.stringify(file)}) });`,
  );
  await build({
    ...forNode,
    ...commonJs,
    stdin: { contents: lines.join('\n'), resolveDir: root, sourcefile: 'entries.cjs' },
    outdir,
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
  const options: BuildOptions = {
    ...forNode,
    platform: 'browser',
    target: 'es2022',
    entryPoints: { [name]: file },
    outdir,
  };
  await build({ ...options, format: 'esm', minify: true });
  await build({ ...options, ...commonJs });
}
