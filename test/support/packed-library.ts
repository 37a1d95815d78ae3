// Test programs import the library as users get it. The workspace's own has hundreds of files, and loads four times as slowly.
import { cpSync, existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildSync } from 'esbuild';

const repository = join(import.meta.dirname, '../..');

/**
 * Gives a folder its `node_modules`: the packed `rserpool` and the inner packages of a built work tree, and this tree's other packages.
 * The releases of 0.1.0 have no packed library, and give the workspace's.
 */
export function linkPackages(folder: string, tree = repository): void {
  const [modules, tools] = [join(folder, 'node_modules'), join(repository, 'node_modules')];
  if (tree === repository) checkPackedIsCurrent();
  const packed = join(tree, 'dist/npm/rserpool');
  const ownPackages = new Map([
    ['rserpool', existsSync(packed) ? packed : join(tree, 'node_modules/rserpool')],
    ['@rserpool', join(tree, 'node_modules/@rserpool')],
  ]);
  mkdirSync(modules);
  for (const name of readdirSync(tools).filter((each) => each !== '.package-lock.json'))
    symlinkSync(ownPackages.get(name) ?? join(tools, name), join(modules, name), 'junction');
}

/** Copies this tree's three packages for npm into a folder, as `rserpool`, `sctp` and `opentelemetry`. */
export function copyPackedPackages(folder: string): void {
  checkPackedIsCurrent();
  for (const name of ['rserpool', 'sctp', 'opentelemetry'])
    cpSync(join(repository, 'dist/npm', name), join(folder, name), { recursive: true });
}

/**
 * Compiles a TypeScript program into an empty folder, where it imports the packed library instead of the workspace's.
 * @param tree the built work tree whose library it imports
 * @returns the script for `node`
 */
export function compileProgram(source: string, folder: string, tree = repository): string {
  const outfile = join(folder, basename(source).replace(/\.ts$/, '.js'));
  const forNode = { platform: 'node', format: 'esm', target: 'node26', keepNames: true } as const;
  buildSync({ ...forNode, entryPoints: [source], outfile, bundle: true, packages: 'external' });
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  linkPackages(folder, tree);
  return outfile;
}

/** @throws Error if the packages are older than the build, because a test would then pass on old code */
function checkPackedIsCurrent(): void {
  const writtenAtMs = (path: string): number =>
    statSync(join(repository, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOutdated =
    writtenAtMs('dist/npm/rserpool/package.json') <=
    writtenAtMs('packages/cli/dist/bundle/third-party-packages.json');
  if (isOutdated)
    throw new Error("dist/npm is missing or older than the last build. Run 'npm run pack' first.");
}
