// Builds the API reference with TypeDoc, whose options are in typedoc.json.
import { join, resolve, sep } from 'node:path';
import { Application, Converter, JSX } from 'typedoc';
import { entryPointsOf, root } from '../entry-points.ts';

/** `@rserpool/sctp` exports all that its other entry point has. */
const sctp = entryPointsOf('sctp').filter(({ subpath }) => subpath === '.');
const modules = [...entryPointsOf('rserpool'), ...sctp];

/** @returns false if TypeDoc has printed an error or a warning */
export async function buildApiReference(outFolder: string): Promise<boolean> {
  const typedoc = await Application.bootstrapWithPlugins({
    options: join(root, 'typedoc.json'),
    entryPoints: modules.map(({ sourceFile }) => sourceFile.replaceAll(sep, '/')), // as globs
    out: outFolder,
  });
  useImportNames(typedoc);
  linkToManual(typedoc);
  const project = await typedoc.convert();
  if (project === undefined) return false;
  typedoc.validate(project);
  await typedoc.generateOutputs(project);
  return !typedoc.logger.hasErrors() && !typedoc.logger.hasWarnings();
}

/** TypeDoc names modules by their source paths. This gives them the names that users import. */
function useImportNames(typedoc: Application): void {
  typedoc.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => {
    for (const module of context.project.children ?? []) {
      const file = context.getSymbolFromReflection(module)?.valueDeclaration?.getSourceFile().fileName ?? '';
      const entry = modules.find(({ sourceFile }) => sourceFile === resolve(file));
      if (entry === undefined) throw new Error(`The module ${module.name} is no entry point`);
      module.name = entry.specifier;
    }
  });
}

/** The option `sidebarLinks` needs an absolute URL, but the site can be published under any path. */
function linkToManual(typedoc: Application): void {
  typedoc.renderer.hooks.on('sidebar.begin', (context) => {
    const link = JSX.createElement('a', { href: context.relativeURL('../') }, '← Manual');
    return JSX.createElement('nav', { class: 'tsd-navigation', 'aria-label': 'Manual' }, link);
  });
}
