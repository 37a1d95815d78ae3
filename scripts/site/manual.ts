// Builds the manual with VitePress, which has its own package in ./vitepress.
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../entry-points.ts';
import { imageFolder, pages, sitePathOf } from './pages.ts';

export const generatorFolder = join(root, 'scripts/site/vitepress');

/** VitePress takes all pages from one folder, and their URLs from their paths in it. During a build, this has unchanged copies of them. */
export const sourceFolder = join(generatorFolder, '.work');

/** Replaces the contents of `outFolder`. Throws if the build fails, after VitePress has printed why. */
export function buildManual(outFolder: string): void {
  const removeSources = (): void => rmSync(sourceFolder, { recursive: true, force: true });
  removeSources(); // those of an interrupted build
  try {
    for (const page of pages) cpSync(join(root, page), join(sourceFolder, sitePathOf(page)));
    cpSync(join(root, imageFolder), join(sourceFolder, 'public', sitePathOf(imageFolder)), {
      recursive: true,
    });
    const vitepress = join(generatorFolder, 'node_modules/vitepress/bin/vitepress.js');
    execFileSync(process.execPath, [vitepress, 'build', generatorFolder, '--outDir', outFolder], {
      stdio: 'inherit',
      env: { ...process.env, NODE_ENV: 'production' }, // Vitest's value would leave the search index empty
    });
  } finally {
    removeSources();
  }
}
