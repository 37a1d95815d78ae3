// Plants a violation of each rule of .dependency-cruiser.cjs, since a rule that matches nothing passes silently.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { ICruiseResult } from 'dependency-cruiser';
import { expect, test } from 'vitest';
import { lintPlanted } from './planted-tree.ts';

type Plant = readonly [rule: string, file: string, imported: string];

const repository = new URL('../../../', import.meta.url);
const [, table = ''] = readFileSync(new URL('ARCHITECTURE.md', repository), 'utf8').split('## Packages');
/** The table of packages. Its last column names packages, and then single files, which are links. */
const mayImport = new Map(
  Array.from(table.matchAll(/^\| `([\w-]+)` .*\|(.*)\|$/gm), ([, name = '', cell = '']) => [
    name,
    cell.replace(/\[.*?\]/g, '').match(/(?<=`)[\w-]+(?=`)/g) ?? [],
  ]),
);
const packages = [...mayImport.keys()];
const packagesBelow = (name: string): string[] => [
  name,
  ...(mayImport.get(name) ?? []).flatMap(packagesBelow),
];

const pairs = packages.flatMap((from) =>
  packages.map((to) => ({
    isAllowed: packagesBelow(from).includes(to),
    plant: [
      `${from}-imports-only-lower-layers`,
      `${from}/src/uses-${to}.ts`,
      `../../${to}/src/index.ts`,
    ] as const,
  })),
);

const engineFolders = [
  ...['wire', 'pool-engine', 'rpc-engine', 'capture', 'virtual-network'].map((name) => `${name}/src`),
  'jobs/src/engine',
  'gateway/src/engines',
  ...['sessions', 'admission', 'selection'].map((name) => `sara/src/${name}`),
  ...['port', 'packet', 'chunks', 'parameters', 'causes', 'association', 'endpoint', 'extensions'].map(
    (name) => `sctp/src/${name}`,
  ),
];
const engineFiles = ['recovery/partnership', 'recovery/address-claim', 'availability/server-health'].map(
  (name) => `sara/src/${name}.ts`,
);
const withoutDependencies = [
  ...['runtime', 'wire', 'pool-engine', 'sctp', 'virtual-network', 'transport', 'capture', 'pool'],
  ...['rpc-engine', 'rpc', 'rserpool'],
];

const plants: readonly Plant[] = [
  ['no-circular', 'pool-engine/src/hen.ts', './egg.ts'],
  ['no-circular', 'pool-engine/src/handlespace/distribution-hen.ts', './distribution-egg.ts'], // its path contains "dist"
  ...pairs.filter(({ isAllowed }) => !isAllowed).map(({ plant }) => plant),
  ['wire-imports-only-lower-layers', 'wire/src/built.ts', '../../pool-engine/dist/index.js'],
  ['bridges-without-rpc', 'gateway/src/engines/balancer.ts', '../with-rpc.ts'],
  ['bridges-without-rpc', 'live-page/src/view.ts', '../../gateway/src/with-rpc.ts'],
  ['bridges-without-rpc', 'testkit/src/mixed-world/run-mixed-world.ts', '../../../rpc-engine/src/index.ts'],
  ...withoutDependencies.map((name): Plant => ['dependency-free', `${name}/src/declared.ts`, 'declared']),
  ['dependency-free', 'pool-engine/src/hoisted.ts', 'hoisted'],
  ...engineFolders.map((folder): Plant => ['engines-without-io', `${folder}/io.ts`, 'node:fs']),
  ...engineFiles.map((file): Plant => ['engines-without-io', file, 'node:fs']),
  ['engines-without-runtime', 'sctp/src/association/clock.ts', '../../../runtime/src/index.ts'],
  ['pure-runtime-imports-nothing', 'runtime/src/quantities.ts', 'node:fs'],
  ['pure-runtime-imports-nothing', 'runtime/src/private-addresses.ts', './index.ts'],
  ['sctp-association-below-endpoint', 'sctp/src/association/up.ts', '../endpoint/index.ts'],
  ['not-to-unresolvable', 'cli/src/missing.ts', './nowhere.ts'],
];
const allowedPlants = pairs.filter(({ isAllowed }) => isAllowed).map(({ plant }) => plant);

const files = {
  'package.json': '{ "dependencies": { "declared": "1" } }',
  'node_modules/declared/package.json': '{ "main": "dist/index.js" }',
  'node_modules/declared/dist/index.js': '',
  'node_modules/hoisted/index.js': '',
  'test/index.ts': '', // tsconfig.json must include some file
  'packages/pool-engine/dist/index.js': '',
  'packages/pool-engine/src/egg.ts': "import './hen.ts';",
  'packages/pool-engine/src/handlespace/distribution-egg.ts': "import './distribution-hen.ts';",
  'packages/sctp/src/endpoint/index.ts': '',
  'packages/gateway/src/with-rpc.ts': "import '../../rpc/src/index.ts';",
  'packages/cli/src/allowed.ts': "import 'declared'; import 'node:fs'; import '../../wire/src/index.ts';",
  ...Object.fromEntries(packages.map((name) => [`packages/${name}/src/index.ts`, ''])),
  ...Object.fromEntries(
    [...plants, ...allowedPlants].map(([, file, imported]) => [`packages/${file}`, `import '${imported}';`]),
  ),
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

test.each(allowedPlants)('%s allows that %s imports %s', (name, file) => {
  expect(rulesBrokenBy(file)).not.toContainEqual({ name, severity: 'error' });
});

test('the violations are planted where the repository has code', () => {
  const places = [...engineFiles, ...plants.map(([, file]) => file.replace(/[^/]+$/, ''))];
  expect(places.filter((path) => !existsSync(new URL(`packages/${path}`, repository)))).toEqual([]);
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
  const entries = readdirSync(new URL('packages', repository), { withFileTypes: true });
  expect(new Set(packages)).toEqual(
    new Set(entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)),
  );
});
