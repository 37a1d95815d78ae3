import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtRelease } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { build } from 'esbuild';
import type * as current from '../src/index.ts';

/** A release, as a bundle: under Vitest its packages would resolve to their sources. */
export async function oldLibrary(release: Release = '6cb51ea1'): Promise<typeof current> {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-old-'));
  const outfile = join(folder, 'index.mjs');
  const entryPoints = [(await builtRelease(release)).library];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', external: ['koffi'] });
  const library = createRequire(import.meta.url)(outfile) as typeof current;
  rmSync(folder, { recursive: true });
  return library;
}
