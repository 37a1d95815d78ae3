// The entry points of the packages for npm. The `exports` of each one's package.json are the only list of them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface EntryPoint {
  /** What users import, such as `rserpool/rpc/handler`. */
  readonly specifier: string;
  /** Its key in `exports`, such as `./rpc/handler`. */
  readonly subpath: string;
  /** The name of its bundles, such as `rpc-handler`. */
  readonly bundleName: string;
  readonly runsIn: 'node' | 'browser';
  readonly sourceFile: string;
  /** Exists after a build. */
  readonly declarationFile: string;
}

export interface Manifest {
  readonly name: string;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, Readonly<Record<'@rserpool/source' | 'types', string>>>>;
}

/** The folders in `packages` that go to npm. */
export const publishedPackages = ['rserpool', 'sctp', 'opentelemetry'] as const;
export type PublishedPackage = (typeof publishedPackages)[number];

export const root = fileURLToPath(new URL('..', import.meta.url));

/** @param folder in `packages` */
export function readManifest(folder: string, tree = root): Manifest {
  return JSON.parse(readFileSync(join(tree, 'packages', folder, 'package.json'), 'utf8')) as Manifest;
}

/** @param tree the work tree to read */
export function entryPointsOf(folder: string, tree = root): EntryPoint[] {
  const { name, exports } = readManifest(folder, tree);
  return Object.entries(exports)
    .filter(([subpath]) => subpath !== './internal') // only for the other packages of the workspace
    .map(([subpath, files]) => ({
      specifier: name + subpath.slice('.'.length),
      subpath,
      bundleName: subpath === '.' ? 'index' : subpath.slice('./'.length).replaceAll('/', '-'),
      runsIn: subpath.endsWith('/browser') ? 'browser' : 'node',
      sourceFile: join(tree, 'packages', folder, files['@rserpool/source']),
      declarationFile: join(tree, 'packages', folder, files.types),
    }));
}

/** The source files of a package's entry points for Node, by the name of their bundle. */
export function nodeSourcesOf(folder: PublishedPackage): Record<string, string> {
  const entries = entryPointsOf(folder).filter(({ runsIn }) => runsIn === 'node');
  return Object.fromEntries(entries.map(({ bundleName, sourceFile }) => [bundleName, sourceFile]));
}
