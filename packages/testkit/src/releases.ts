import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);
const repository = fileURLToPath(new URL('../../..', import.meta.url));
/** Holds what the tests keep between runs, outside the repository. */
export const cacheFolder = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'rserpool');
const cache = join(cacheFolder, 'releases');

/** The released commits, oldest first. The first two call themselves 0.1.0; the others are 0.2.0 to 0.7.0. */
export const releases = [
  '98d3a0a',
  '6cb51ea1',
  '1cb8fd47',
  '2e7a7749',
  '795df2c9',
  'a936db05',
  '8e584990',
  'c7229710',
] as const;
export type Release = (typeof releases)[number];

export interface BuiltRelease {
  /** The installed and built work tree. It is shared: do not write to it. */
  readonly root: string;
  /** The `rserpool` command, as a script for `node`. */
  readonly command: string;
  /** The file that `import 'rserpool'` loads. */
  readonly library: string;
}

/**
 * Builds a release from git, once per machine. That takes about a minute, so await it at the top of a test
 * file, where no timeout applies.
 */
export async function builtRelease(release: Release): Promise<BuiltRelease> {
  const root = join(cache, release);
  if (!existsSync(root)) await build(release, root);
  return {
    root,
    command: join(root, 'packages/cli/bin/rserpool.js'),
    library: join(root, 'packages/rserpool/dist/index.js'),
  };
}

/** Builds beside `root` and renames, so that nobody finds half a build. */
async function build(release: Release, root: string): Promise<void> {
  await mkdir(cache, { recursive: true });
  const cwd = await mkdtemp(`${root}-`);
  try {
    await run('git', ['archive', '--output', join(cwd, 'source.tar'), release], { cwd: repository });
    await run('tar', ['-xf', 'source.tar'], { cwd });
    await run('npm', ['ci', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd });
    await run('npm', ['run', 'build'], { cwd });
    await rename(cwd, root);
  } catch (cause) {
    if (existsSync(root)) return; // another process was faster
    throw new Error(`cannot build release ${release}, which takes a clone with its history`, { cause });
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
