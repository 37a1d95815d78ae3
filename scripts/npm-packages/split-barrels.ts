// Keeps the barrel files (such as index.ts) of the workspace from pulling their whole package into every entry's chunks.
//
// esbuild lets an entry load each file that it can reach through files in use, if any entry needs that file. A barrel counts as in use
// once a name passes through one of its `export { name } from` statements, but not through an `export * from`. So this plugin moves each
// such name into a virtual module of its own, which the barrel re-exports with a star.
//
// esbuild still resolves all names. The plugin touches only packages that declare `"sideEffects": false`: none of their files has an
// effect that matters to a program which uses nothing of that file.
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Plugin } from 'esbuild';

const barrels =
  /[\\/]packages[\\/](runtime|wire|pool-engine|transport|sctp|pool|rpc-engine)[\\/]src[\\/](.+[\\/])?(index|engine|internal)\.ts$/;
const namedReExport = /^export \{([^}]*)\} from ('[^']+');/gm;
const comments = /\/\*[^]*?\*\/|\/\/.*/g;
const virtualModule = /\.re-export-\d+$/;

/** Each has the form `a`, `a as b` or `type A`. */
function namesIn(list: string): string[] {
  return list
    .replace(comments, '')
    .split(',')
    .filter((name) => name.trim() !== '');
}

/** @param entries are left as they are, since a name that two stars export would vanish from an entry without an error */
export function splitBarrels(entries: readonly string[]): Plugin {
  /** By the path of their virtual module. */
  const statements = new Map<string, string>();
  return {
    name: 'split-barrels',
    setup(build) {
      build.onLoad({ filter: barrels }, async ({ path }) => {
        if (entries.includes(path)) return undefined;
        const source = await readFile(path, 'utf8');
        let count = 0;
        const throughStar = (name: string, target: string): string => {
          const virtualPath = `${path}.re-export-${count++}`;
          statements.set(virtualPath, `export { ${name} } from ${target};`);
          return `export * from ${JSON.stringify(virtualPath)};`;
        };
        const contents = source.replace(namedReExport, (_, list: string, target: string) =>
          namesIn(list)
            .map((name) => throughStar(name, target))
            .join('\n'),
        );
        return { contents, loader: 'ts' };
      });
      build.onResolve({ filter: virtualModule }, ({ path }) => ({ path, sideEffects: false }));
      build.onLoad({ filter: virtualModule }, ({ path }) => ({
        contents: statements.get(path) ?? '',
        loader: 'ts',
        resolveDir: dirname(path),
      }));
    },
  };
}
