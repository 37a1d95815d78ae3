// Keeps the number of files low that a start loads. Each costs Node as much time as about 20 kB of code.
//
// esbuild makes a chunk of the files that the same entries can reach, and counts each `import()` as an entry. The forty of the command
// would cut the engines into seventy chunks. So the plugin lets each of them reach all of `rserpool`, and only the library's entries and
// threads decide where the engines are cut. Afterwards, `withoutUnusedChunks` takes that reach away again.
import { join } from 'node:path';
import type { Plugin } from 'esbuild';
import { root } from '../entry-points.ts';
import { isWorkspaceImport } from './direct-imports.ts';

const library = join(root, 'packages/rserpool/src/index.ts');
/** Marks a virtual module that exports a file and also reaches the library. */
const suffix = '?with-library';

/** @param programs entries to treat like the targets of `import()` */
export function fewerChunks(programs: readonly string[]): Plugin {
  return {
    name: 'fewer-chunks',
    setup(build) {
      build.onResolve({ filter: /./ }, async ({ kind, path, importer, resolveDir }) => {
        if (kind === 'entry-point' && programs.includes(path)) return { path, suffix };
        if (kind !== 'dynamic-import' || !importer.endsWith('.ts') || !isWorkspaceImport(path))
          return undefined;
        const { path: file, errors } = await build.resolve(path, { kind: 'import-statement', resolveDir });
        return { path: file, suffix, errors };
      });
      build.onLoad({ filter: /\.ts$/ }, (module) =>
        module.suffix === suffix
          ? { contents: `export * from ${JSON.stringify(module.path)}; import ${JSON.stringify(library)};` }
          : undefined,
      );
    },
  };
}

/**
 * Removes the imports of chunks from which a file takes no name. esbuild writes them for side effects, but no module of the workspace is
 * imported for those: `directImports` rejects that.
 */
export function withoutUnusedChunks(code: string): string {
  return code.replace(/^import "\.\/chunk-\w+\.js";\n/gm, '');
}
