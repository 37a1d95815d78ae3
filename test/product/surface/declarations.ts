import { existsSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { type EntryPoint, entryPointsOf, publishedPackages } from '../../../scripts/entry-points.ts';

/** Something to import, with the file of its declarations. */
export interface Module {
  readonly name: string;
  readonly file: string;
}

/** The entry points of a built work tree that users can install. */
export function modulesOf(root: string): Module[] {
  const entriesIn = (folder: string): EntryPoint[] =>
    existsSync(join(root, 'packages', folder)) ? entryPointsOf(folder, root) : [];
  return publishedPackages
    .flatMap(entriesIn)
    .map(({ specifier, declarationFile }) => ({ name: specifier, file: declarationFile }));
}

/**
 * One program for files of several work trees, so that its checker can relate their types.
 * @param textOf the text of a file that exists only for the compiler, or that differs from the one on disk
 */
export function compile(files: readonly string[], textOf?: (path: string) => string | undefined): ts.Program {
  const options = { module: ts.ModuleKind.NodeNext, strict: true, lib: ['lib.es2023.d.ts'], types: ['node'] };
  const host = ts.createCompilerHost(options);
  const cache = ts.createModuleResolutionCache(host.getCurrentDirectory(), (name) => name, options);
  host.readFile = (path) => textOf?.(join(path)) ?? ts.sys.readFile(path);
  // The compiler takes packages of one name and version for the same, and would compare a work tree with itself.
  host.resolveModuleNameLiterals = (literals, importer, _, __, source) =>
    literals.map((literal) => {
      const mode = ts.getModeForUsageLocation(source, literal, options);
      const found = ts.resolveModuleName(literal.text, importer, options, host, cache, undefined, mode);
      if (found.resolvedModule === undefined || isForeign(found.resolvedModule.resolvedFileName))
        return found;
      const { resolvedFileName, extension } = found.resolvedModule;
      return { resolvedModule: { resolvedFileName, extension } };
    });
  return ts.createProgram(files, options, host);
}

export function moduleSymbol(program: ts.Program, file: string): ts.Symbol {
  const source = program.getSourceFile(file);
  const module = source && program.getTypeChecker().getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${file} is missing: npm run build comes first`);
  return module;
}

/** Whether a file belongs to the language, to Node or to a dependency. */
export function isForeign(path: string): boolean {
  return path.includes('/node_modules/');
}

/** Whether a declaration is neither private nor marked as internal. */
export function isOffered(declaration: ts.Declaration): boolean {
  return (
    (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) === 0 &&
    !ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal')
  );
}
