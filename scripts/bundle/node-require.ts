// Lets bundled CommonJS packages require Node's modules from within an ES module.
//
// The usual banner with `createRequire(import.meta.url)` would be in every chunk. It would break an application that bundles the library
// as CommonJS, which has no `import.meta`. With this plugin, only the chunks of those packages have that call.
import { isBuiltin } from 'node:module';
import type { Plugin } from 'esbuild';

/** ws uses these if they are installed. */
const optionalAddons = new Set(['bufferutil', 'utf-8-validate']);
const namespace = 'node-require';
/** A module of its own, because esbuild rejects `module.exports` beside `import.meta`. */
const requireModule = 'create-require';

export function nodeRequire(): Plugin {
  return {
    name: namespace,
    setup(build) {
      build.onResolve({ filter: new RegExp(`^${requireModule}$`), namespace }, ({ path }) => ({
        path,
        namespace,
      }));
      build.onResolve({ filter: /^[^./]/ }, ({ kind, path }) => {
        const isLeftToNode = kind === 'require-call' && (isBuiltin(path) || optionalAddons.has(path));
        return isLeftToNode ? { path, namespace } : undefined;
      });
      build.onLoad({ filter: /./, namespace }, ({ path }) => ({
        contents:
          path === requireModule
            ? "import { createRequire } from 'node:module'; export const nodeRequire = createRequire(import.meta.url);"
            : `import { nodeRequire } from '${requireModule}'; module.exports = nodeRequire('${path}');`,
      }));
    },
  };
}
