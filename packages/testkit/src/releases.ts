import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);
const repository = fileURLToPath(new URL('../../..', import.meta.url));
const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'rserpool/releases');
const tools = join(repository, 'node_modules');

/** The commits whose stored data must open, oldest first. The first two call themselves 0.1.0; the others are 0.2.0 to 1.0.0. */
export const releases = [
  '98d3a0a',
  '6cb51ea1',
  '1cb8fd47',
  '2e7a7749',
  '795df2c9',
  'a936db05',
  '8e584990',
  'c7229710',
  '61c7fb14',
  '9547608f',
] as const;
export type Release = (typeof releases)[number];

/** 1.0.0: its programs must keep working, and its processes must work beside those of this tree. */
export const lastRelease: Release = '9547608f';

export interface BuiltRelease {
  /** The built work tree, without its development tools. It is shared: do not write to it. */
  readonly root: string;
  /** The `rserpool` command, as a script for `node`. */
  readonly command: string;
  /** The file that `import 'rserpool'` loads. */
  readonly library: string;
}

/**
 * Builds a release from git, once per machine. The release must have the build scripts of the last one. The build may
 * download packages, so await it at the top of a test file, where no timeout applies.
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

async function extract(release: Release, folder: string): Promise<void> {
  const archive = join(folder, 'source.tar');
  await run('git', ['archive', '--output', archive, release], { cwd: repository });
  await run('tar', ['-xf', 'source.tar'], { cwd: folder });
  await rm(archive);
}

/** Builds beside `root` and renames, so that nobody finds half a build. */
async function build(release: Release, root: string): Promise<void> {
  await mkdir(cache, { recursive: true });
  const parent = await mkdtemp(`${root}-`);
  const cwd = join(parent, 'tree');
  try {
    await mkdir(cwd);
    await extract(release, cwd);
    const install = 'ci --omit=dev --prefer-offline --ignore-scripts --no-audit --no-fund';
    await run('npm', install.split(' '), { cwd });
    // The build finds this tree's compiler and bundler one folder up.
    await symlink(tools, join(parent, 'node_modules'), 'junction');
    await compile(cwd);
    await rename(cwd, root);
  } catch (cause) {
    if (existsSync(root)) return; // another process was faster
    throw new Error(`cannot build release ${release}, which takes a clone with its history`, { cause });
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}

/** Does what the release's `npm run build:packages` does, without checking its types again. */
async function compile(cwd: string): Promise<void> {
  const node = (...args: string[]): Promise<unknown> => run(process.execPath, args, { cwd });
  await node(join(tools, 'typescript-native/bin/tsc'), '-b', 'packages', '--noCheck');
  // The live page bundles this development dependency, and the command copies its licence from here.
  await cp(join(tools, 'preact'), join(cwd, 'node_modules/preact'), { recursive: true });
  await node('packages/live-page/build.js');
  await node('scripts/bundle.ts');
  await node('scripts/npm-packages.ts');
}
