// The modules of the API reference.
import { resolve } from 'node:path';
import { Converter } from 'typedoc';
import type { Application } from 'typedoc';
import { entryPointsOf } from '../entry-points.ts';

/** `@rserpool/sctp` exports all that its other entry point has. */
const sctp = entryPointsOf('sctp').filter(({ subpath }) => subpath === '.');
export const modules = [...entryPointsOf('rserpool'), ...sctp];

/** TypeDoc names modules by their source paths. This gives them the names that users import. */
export function useImportNames(typedoc: Application): void {
  typedoc.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => {
    for (const module of context.project.children ?? []) {
      const file = context.getSymbolFromReflection(module)?.valueDeclaration?.getSourceFile().fileName ?? '';
      const entry = modules.find(({ sourceFile }) => sourceFile === resolve(file));
      if (entry === undefined) throw new Error(`The module ${module.name} is no entry point`);
      module.name = entry.specifier;
    }
  });
}
