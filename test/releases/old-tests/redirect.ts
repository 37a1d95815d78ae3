// Leads the old tests' imports of sources, which are not there, to today's code.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import type { Plugin } from 'vitest/config';
import { oldExitCodes, repository } from './install.ts';

/** What users can reach, by its name or its source in a release, and the packed file for it. */
const packed: Readonly<Record<string, string>> = {
  rserpool: 'rserpool/dist/index.js',
  'packages/rserpool/src/index.ts': 'rserpool/dist/index.js',
  'packages/rserpool/src/rserpool-error.ts': 'rserpool/dist/index.js', // so that inner sources throw the same class
  '@rserpool/pool': 'rserpool/dist/index.js',
  'packages/pool/src/index.ts': 'rserpool/dist/index.js',
  'packages/pool/src/rserpool-error.ts': 'rserpool/dist/index.js',
  'packages/rserpool/src/testing.ts': 'rserpool/dist/testing.js',
  'rserpool/testing': 'rserpool/dist/testing.js',
  'rserpool/handler': 'rserpool/dist/handler.js',
  'rserpool/browser': 'rserpool/dist/browser.js',
  'rserpool/rpc': 'rserpool/dist/rpc.js',
  'packages/rserpool/src/rpc/index.ts': 'rserpool/dist/rpc.js',
  'rserpool/rpc/handler': 'rserpool/dist/rpc-handler.js',
  'packages/rserpool/src/rpc/handler.ts': 'rserpool/dist/rpc-handler.js',
  'rserpool/rpc/browser': 'rserpool/dist/rpc-browser.js',
  'packages/rserpool/src/rpc/browser.ts': 'rserpool/dist/rpc-browser.js',
  'rserpool/rpc/testing': 'rserpool/dist/rpc-testing.js',
  'packages/rserpool/src/rpc/testing.ts': 'rserpool/dist/rpc-testing.js',
  'packages/operations/src/operations.ts': 'rserpool/dist/operations.js',
  'packages/gateway/src/agent.ts': 'rserpool/dist/agent.js',
  'packages/cli/src/main.ts': 'rserpool/dist/bundle/index.js',
  'packages/opentelemetry/src/index.ts': '@rserpool/opentelemetry/dist/index.js',
};

/** Inner sources that have moved since a release. */
const moved: Readonly<Record<string, string>> = {
  'packages/rserpool/src/session.ts': 'packages/pool/src/pool-user/session-options.ts',
  'packages/rserpool/src/misspelling.ts': 'packages/core/src/misspelling.ts',
  'packages/rserpool/src/calls/state-keys.ts': 'packages/pool/src/pool-element/state-key-text.ts',
  'packages/cli/src/server-check.ts': 'packages/gateway/src/register/server-check.ts',
  'packages/run/src/client/run-jobs.ts': 'packages/run/src/client/pool-run.ts',
  'packages/cli/src/component-status/status-receiver.ts':
    'packages/operations/src/component-status/status-receiver.ts',
  'packages/cli/src/keys/key-folder.ts': 'packages/operations/src/keys/key-folder.ts',
  'packages/cli/src/registrar-view/enrp-client.ts': 'packages/operations/src/registrar-view/enrp-client.ts',
  'packages/cli/src/registrar-view/read-registrar.ts':
    'packages/operations/src/registrar-view/read-registrar.ts',
};

/** The folders to which the sources of a release's folder may have gone, the inner folders first. */
const movedFolders: readonly (readonly [from: string, to: string])[] = [
  ['packages/core/src/calls/', 'packages/call-engine/src/'],
  ['packages/rserpool/src/server/', 'packages/pool/src/pool-element/'],
  ['packages/rserpool/src/client/', 'packages/pool/src/pool-user/'],
  ['packages/rserpool/src/', 'packages/pool/src/'],
];

/** A file, and those of its name in the folders beside it. */
function placesNear(file: string): string[] {
  const folders = existsSync(dirname(file)) ? readdirSync(dirname(file)) : [];
  return [file, ...folders.map((folder) => join(dirname(file), folder, basename(file)))];
}

/** Where a source is today. One that `moved` does not name may have gone to another package, or into a folder beside it. */
function todaysFile(path: string): string {
  const inOtherFolders = movedFolders.flatMap(([from, to]) =>
    path.startsWith(from) ? path.replace(from, to) : [],
  );
  const candidates = [moved[path] ?? path, ...inOtherFolders].flatMap((each) =>
    placesNear(join(repository, each)),
  );
  return candidates.find((candidate) => existsSync(candidate)) ?? join(repository, path);
}

/** Inner sources, which no packed file exports, come from this work tree. They too get the packed library. */
export function redirectSources(project: string, release: string): Plugin {
  return {
    name: 'redirect-sources',
    enforce: 'pre',
    resolveId(target, importer = '') {
      const root = importer.startsWith(project) ? join(project, release) : repository;
      const path = target.startsWith('.') ? relative(root, join(dirname(importer), target)) : target;
      const file = packed[path];
      if (file !== undefined) return join(project, 'node_modules', file);
      if (path === 'rserpool/internal' && root !== repository)
        return todaysFile('packages/rserpool/src/internal.ts');
      const isMissing = root !== repository && /^packages\/[^/]+\/src\//.test(path) && path !== oldExitCodes;
      return isMissing ? todaysFile(path) : undefined;
    },
  };
}
