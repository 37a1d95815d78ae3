// Plants a violation of each rule of .dependency-cruiser.cjs, since a rule that matches nothing passes silently.
import { readdirSync, readFileSync } from 'node:fs';
import type { ICruiseResult } from 'dependency-cruiser';
import { expect, test } from 'vitest';
import { lintPlanted } from './planted-tree.ts';

type Plant = readonly [rule: string, file: string, imported: string];

const architecture = readFileSync(new URL('../../../ARCHITECTURE.md', import.meta.url), 'utf8');
const rows: readonly string[] = architecture.match(/(?<=^\| `)[\w-]+(?=` )/gm) ?? [];
const engineFolders = [
  'wire/src',
  'pool-engine/src',
  'rpc-engine/src',
  'capture/src',
  'virtual-network/src',
  'jobs/src/engine',
  'gateway/src/engines',
  'sara/src/sessions',
  'sctp/src/association',
];

const plants: readonly Plant[] = [
  ['no-circular', 'pool-engine/src/hen.ts', './egg.ts'],
  ['no-circular', 'pool-engine/src/distribution/hen.ts', './egg.ts'], // its path contains "dist"
  ...rows
    .slice(0, -1)
    .map((row, index): Plant => [
      `${row}-imports-only-rows-above`,
      `${row}/src/below.ts`,
      `../../${rows[index + 1] ?? ''}/src/index.ts`,
    ]),
  ['wire-imports-only-rows-above', 'wire/src/built.ts', '../../pool-engine/dist/index.js'],
  ...['pool', 'services', 'sara', 'jobs', 'simulator', 'operations', 'demo'].flatMap((name) =>
    ['rpc-engine', 'rserpool'].map((rpc): Plant => [
      'rserpool-without-rpc',
      `${name}/src/uses-${rpc}.ts`,
      `../../${rpc}/src/index.ts`,
    ]),
  ),
  ['rserpool-without-rpc', 'simulator/src/through-gateway.ts', '../../gateway/src/with-rpc.ts'],
  ['bridges-without-rpc', 'gateway/src/engines/balancer.ts', '../with-rpc.ts'],
  ['sctp-stands-alone', 'sctp/src/above.ts', '../../wire/src/index.ts'],
  ...[
    'wire',
    'pool-engine',
    'sctp',
    'virtual-network',
    'transport',
    'capture',
    'pool',
    'rpc-engine',
    'rserpool',
  ].map((name): Plant => ['dependency-free', `${name}/src/declared.ts`, 'declared']),
  ['dependency-free', 'pool-engine/src/hoisted.ts', 'hoisted'],
  ...engineFolders.map((folder): Plant => ['engines-without-io', `${folder}/io.ts`, 'node:fs']),
  ['sctp-association-below-endpoint', 'sctp/src/association/up.ts', '../endpoint/index.ts'],
  ['not-to-unresolvable', 'cli/src/missing.ts', './nowhere.ts'],
];

const files = {
  'package.json': '{ "dependencies": { "declared": "1" } }',
  'node_modules/declared/package.json': '{ "main": "dist/index.js" }',
  'node_modules/declared/dist/index.js': '',
  'node_modules/hoisted/index.js': '',
  'test/index.ts': '', // tsconfig.json must include some file
  'packages/pool-engine/dist/index.js': '',
  'packages/pool-engine/src/egg.ts': "import './hen.ts';",
  'packages/pool-engine/src/distribution/egg.ts': "import './hen.ts';",
  'packages/sctp/src/endpoint/index.ts': '',
  'packages/gateway/src/with-rpc.ts': "import '../../rserpool/src/index.ts';",
  'packages/cli/src/allowed.ts': "import 'declared'; import 'node:fs'; import '../../wire/src/index.ts';",
  ...Object.fromEntries(rows.map((row) => [`packages/${row}/src/index.ts`, ''])),
  ...Object.fromEntries(plants.map(([, file, imported]) => [`packages/${file}`, `import '${imported}';`])),
};
const { modules, summary } = lintPlanted(files, 'depcruise', [
  '--output-type',
  'json',
  'packages',
]) as ICruiseResult;

/** A rule about indirect imports is reported for the module, and the others for its import. */
function rulesBrokenBy(file: string): unknown[] | undefined {
  const module = modules.find(({ source }) => source === `packages/${file}`);
  return module && [module, ...module.dependencies].flatMap(({ rules = [] }) => rules);
}

test.each(plants)('%s rejects that %s imports %s', (name, file) => {
  expect(rulesBrokenBy(file)).toContainEqual({ name, severity: 'error' });
});

test('the command may import from npm, Node and other packages', () => {
  expect(rulesBrokenBy('cli/src/allowed.ts')).toEqual([]);
});

test('each rule has a planted violation', () => {
  expect(new Set(summary.ruleSetUsed?.forbidden?.map(({ name }) => name))).toEqual(
    new Set(plants.map(([rule]) => rule)),
  );
});

test('each package has a row in ARCHITECTURE.md', () => {
  const entries = readdirSync(new URL('../../../packages', import.meta.url), { withFileTypes: true });
  expect(new Set(rows)).toEqual(
    new Set(entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)),
  );
});
