// The declarations of the packages for npm.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { readManifest, root } from '../entry-points.ts';
import { publishedTypesPath } from './entry-fields.ts';
import { publishedDeclarations } from './published-declarations.ts';

/** Writes an entry's declarations. They exist once, as CommonJS, so that a program with both kinds of modules has each type once. */
export function copyEntryTypes(declarationFile: string, packageFolder: string): void {
  const copy = copyTypes(declarationFile, packageFolder);
  writeFileSync(`${copy}.d.ts`, `export * from './${basename(copy)}.cjs';\n`);
}

/** Copies declarations, and those that they import from the workspace. @returns the path of the copy, without its extension */
function copyTypes(file: string, packageFolder: string): string {
  const copy = join(packageFolder, publishedTypesPath(file));
  if (existsSync(`${copy}.d.cts`)) return copy;
  mkdirSync(dirname(copy), { recursive: true });
  writeFileSync(`${copy}.d.cts`, ''); // some import each other
  const text = publishedDeclarations(file).replace(
    /(?<=from |import\()['"]([^'"]+)['"]/g,
    (whole, target: string) => {
      const imported = declarationsOf(target, file);
      if (imported === undefined) return whole;
      const path = relative(dirname(copy), `${copyTypes(imported, packageFolder)}.cjs`).replaceAll(sep, '/');
      return `'${path.startsWith('.') ? path : `./${path}`}'`;
    },
  );
  writeFileSync(`${copy}.d.cts`, text.replace(/\/\/# sourceMappingURL=.*\n?$/, ''));
  return copy;
}

/** The file behind an import, unless it belongs to Node or to a peer. */
function declarationsOf(target: string, importer: string): string | undefined {
  if (target.startsWith('.')) return join(dirname(importer), target.replace(/\.[jt]s$/, '.d.ts'));
  const [, name, path = ''] = /^@rserpool\/([^/]+)(.*)$/.exec(target) ?? [];
  if (name === undefined) return undefined;
  return join(root, 'packages', name, readManifest(name).exports[`.${path}`]?.types ?? '');
}
