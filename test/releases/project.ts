import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { endAll } from '@rserpool/testkit/cli-process';
import type { Release } from '@rserpool/testkit/releases';
import { linkPackages } from '../support/packed-library.ts';

const root = join(import.meta.dirname, '../..');
const projects: string[] = [];

/** This work tree, in the shape of a built release. */
export const current = { root, command: join(root, 'packages/cli/bin/rserpool.js') };

/** An empty folder, which lasts until {@link cleanUp}. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-project-'));
  projects.push(folder);
  return folder;
}

/**
 * A user's project, in which the packages of a work tree are installed. It lasts until {@link cleanUp}.
 * @param contents a folder, as a URL that may be relative to this one, that is copied into it
 */
export function project(installed: { readonly root: string }, contents: string): string {
  const folder = temporaryFolder();
  cpSync(fileURLToPath(new URL(contents, import.meta.url)), folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  linkPackages(folder, installed.root);
  return folder;
}

/** Runs Node in a project. @returns its standard output */
export async function runNode(cwd: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, args, { cwd, timeout: 250_000 })).stdout;
}

/** Ends all processes, and removes all projects. */
export async function cleanUp(): Promise<void> {
  await endAll();
  for (const folder of projects.splice(0)) rmSync(folder, { recursive: true });
}

/** Parses a JSON file of a release's folder `files`. */
export function readFixture(release: Release, file: string): unknown {
  return JSON.parse(readFileSync(join(import.meta.dirname, release, 'files', file), 'utf8'));
}

/**
 * Makes the folder NAME from NAME.json, which has the text of each of its files.
 * @returns these texts by their paths
 */
export function unpack(folder: string): Readonly<Record<string, string>> {
  const texts = JSON.parse(readFileSync(`${folder}.json`, 'utf8')) as Record<string, string>;
  for (const [path, text] of Object.entries(texts)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o600 });
  }
  return texts;
}
