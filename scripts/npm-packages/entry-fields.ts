// The fields of a published package.json that say where its entry points are.
import { join, relative, sep } from 'node:path';
import { entryPointsOf, root } from '../entry-points.ts';
import type { EntryPoint, PublishedPackage } from '../entry-points.ts';

/** Folders within a package, by where their code runs. */
export const codeFolders = { node: 'dist/bundle', browser: 'dist' };

/** @param prefix the path from the package.json to the package's files */
export function entryFields(folder: PublishedPackage, prefix = '.'): object {
  const entries = entryPointsOf(folder).map((entry) => [entry.subpath, conditionsOf(entry, prefix)] as const);
  const exports = Object.fromEntries(entries);
  const subpathTypes = entries
    .filter(([subpath]) => subpath !== '.')
    .map(([subpath, { types }]) => [subpath.slice('./'.length), [types.default]] as const);
  return {
    main: exports['.']?.default,
    // TypeScript reads `types` and `typesVersions` instead of `exports` if `moduleResolution` is node10, the default for CommonJS.
    types: exports['.']?.types.default,
    typesVersions: subpathTypes.length === 0 ? undefined : { '*': Object.fromEntries(subpathTypes) },
    exports: { ...exports, './package.json': `${prefix}/package.json` },
  };
}

/** The repository's own package.json needs them too, because an install from a git URL takes the repository as the package. */
export function rootEntryFields(): object {
  return entryFields('rserpool', './dist/npm/rserpool');
}

interface Conditions extends Readonly<Record<'module' | 'module-sync' | 'require' | 'default', string>> {
  readonly types: { readonly require: string; readonly default: string };
}

function conditionsOf({ bundleName, runsIn, declarationFile }: EntryPoint, prefix: string): Conditions {
  const code = `${prefix}/${codeFolders[runsIn]}/${bundleName}`;
  const types = `${prefix}/${publishedTypesPath(declarationFile)}`;
  // Bundlers and Node take the ES module for `require` too, so that a process has each class once.
  return {
    types: { require: `${types}.d.cts`, default: `${types}.d.ts` },
    module: `${code}.js`,
    'module-sync': `${code}.js`,
    require: `${code}.cjs`,
    default: `${code}.js`,
  };
}

/** Where a package has a declaration file of the workspace, without the extension: `types/pool/index`. */
export function publishedTypesPath(declarationFile: string): string {
  const path = relative(join(root, 'packages'), declarationFile).replaceAll(sep, '/');
  return `types/${path.replace('/dist/', '/').replace(/\.d\.ts$/, '')}`;
}
