// The examples of a release, compiled against this work tree.
import { cpSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import { current, project, runNode } from './project.ts';

/** Since 0.5.0, this example compares a prediction with measured times, so it cannot share the CPU. */
export function isTimed(name: (typeof releases)[number], example: string): boolean {
  return releases.indexOf(name) >= releases.indexOf('a936db05') && example === '03-own-policy/main.ts';
}

/** The gate runs only the examples of the last release. The shop takes longer than all others together. */
export function runsInGate(name: (typeof releases)[number], example: string): boolean {
  return name === releases.at(-1) && example !== 'shop/main.ts' && !isTimed(name, example);
}

/** The entry points, relative to the release's folder `examples`. */
export function examplesOf(release: { readonly root: string }): string[] {
  return sourcesIn(join(release.root, 'examples')).filter((file) => basename(file) === 'main.ts');
}

/** @returns the project in which they can run */
export async function compileExamples(name: (typeof releases)[number]): Promise<string> {
  const from = join((await builtRelease(name)).root, 'examples');
  const sources = sourcesIn(from);
  const folder = project(current, `${name}/programs`);
  cpSync(from, folder, { recursive: true });
  const tsc =
    'node_modules/typescript-native/bin/tsc --rewriteRelativeImportExtensions --strict --skipLibCheck --module nodenext --target es2023 --lib es2023 --types node';
  await runNode(folder, ...tsc.split(' '), ...sources);
  // Examples start each other by the names of their sources. Links spare each process the time of tsx.
  for (const path of sources.map((source) => join(folder, source))) {
    rmSync(path);
    symlinkSync(path.replace(/ts$/, 'js'), path);
  }
  return folder;
}

/** Leaves out the chat and the checkout, which are projects with their own dependencies. */
function sourcesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !/^(chat|checkout)/.test(file),
  );
}
