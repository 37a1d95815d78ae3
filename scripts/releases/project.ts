import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** This work tree, in the shape of a built release. */
export const current = { root, command: join(root, 'packages/cli/bin/rserpool.js') };

/**
 * A user's project for the time of a test, in which the packages of a work tree are installed.
 * @param contents a folder, relative to this one, that is copied into it
 */
export function project(installed: { readonly root: string }, contents: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-project-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(fileURLToPath(new URL(contents, import.meta.url)), folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(installed.root, 'node_modules'), join(folder, 'node_modules'), 'junction');
  return folder;
}
