import { join } from 'node:path';
import { buildSync } from 'esbuild';

/** Bundles own-process.ts with the engine's source. @returns the program, which any runtime can run */
export function bundlePackingChecks(folder: string): string {
  const outfile = join(folder, 'packing-checks.mjs');
  const entryPoints = [join(import.meta.dirname, 'own-process.ts')];
  buildSync({
    entryPoints,
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@rserpool/source'],
  });
  return outfile;
}
