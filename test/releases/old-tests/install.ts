// The folder in which the old tests run. It has no source of an old release that they could run by mistake.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const repository = fileURLToPath(new URL('../../..', import.meta.url));

/** The tests, the seed of their generated inputs, and the pages and policies that they read. */
const testPaths = [
  ':(glob)packages/*/test/**',
  ':(glob)*/property-tests.ts',
  'docs',
  'examples/03-own-policy',
];

/** Helpers outside the packages, which the early releases lack. */
const laterHelpers = ['test/message-programs.ts'];

/** What the tests of types expect in their release's `node_modules`. */
const compilerPackages = ['typescript', 'typescript-native', '@types', 'valibot', 'zod'];

/** The only old source: tests take the numbers that they expect from it, so today's must not replace it. */
export const oldExitCodes = 'packages/cli/src/exit-code.ts';

/**
 * Packs this work tree, and unpacks it into a new project.
 * @param folder an empty one
 * @returns the project, which finds the tests' tools one folder up
 */
export function installPacked(folder: string): string {
  const project = join(folder, 'project');
  const modules = join(project, 'node_modules');
  mkdirSync(modules, { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');

  run(repository, process.execPath, '--import', 'tsx', 'scripts/npm-packages.ts', join(folder, 'npm'));
  for (const name of ['rserpool', '@rserpool/opentelemetry']) {
    const packed = join(folder, 'npm', name.replace('@rserpool/', ''));
    const archive = join(folder, run(folder, 'npm', 'pack', '--silent', packed));
    mkdirSync(join(modules, name), { recursive: true });
    run(join(modules, name), 'tar', '-xf', archive, '--strip-components=1');
  }
  return project;
}

/** Takes the tests of a release from git, and puts the packed command where they start theirs. */
export function extractTests(project: string, release: string): void {
  const root = join(project, release);
  const archive = `${root}.tar`;
  const helpers = run(repository, 'git', 'ls-tree', '--name-only', release, ...laterHelpers)
    .split('\n')
    .filter(Boolean);
  run(repository, 'git', 'archive', '--output', archive, release, ...testPaths, ...helpers, oldExitCodes);
  mkdirSync(root);
  run(root, 'tar', '-xf', archive);
  const packed = join(project, 'node_modules/rserpool');
  symlinkSync(join(packed, 'bin'), join(root, 'packages/cli/bin'));
  // A test expects this version in a server's description. With a name, the manifest would capture imports of the library.
  const { version, exports } = JSON.parse(readFileSync(join(packed, 'package.json'), 'utf8')) as {
    version: string;
    exports: object;
  };
  writeFileSync(
    join(root, 'packages/rserpool/package.json'),
    JSON.stringify({ type: 'module', version, exports }),
  );
  // The tests of types install that folder as the library.
  symlinkSync(join(packed, 'types'), join(root, 'packages/rserpool/types'));
  mkdirSync(join(root, 'node_modules'));
  for (const name of compilerPackages)
    symlinkSync(join(repository, 'node_modules', name), join(root, 'node_modules', name));
}

function run(cwd: string, command: string, ...args: string[]): string {
  return execFileSync(command, args, { cwd, encoding: 'utf8' }).trim();
}
