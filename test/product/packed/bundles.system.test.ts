// What the packages contain, and what each entry point loads.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { nodeSourcesOf } from '../../../scripts/entry-points.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const project = mkdtempSync(join(tmpdir(), 'rserpool-bundles-'));
const modules = join(project, 'node_modules');
const dist = join(modules, 'rserpool/dist/bundle');

beforeAll(() => {
  execFileSync(process.execPath, ['scripts/npm-packages.ts', modules], { cwd: root });
});
afterAll(() => rmSync(project, { recursive: true }));

const textOf = (file: string): string => readFileSync(join(dist, file), 'utf8');
const sizeBytesOf = (paths: readonly string[]): number =>
  paths.reduce((sum, path) => sum + statSync(path).size, 0);
const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((file) => join(folder, file))
    .filter((path) => statSync(path).isFile());

/** esbuild names the source of each part in a comment. */
const sourcesIn = (code: string): string[] => [
  ...new Set(code.match(/(?<=^\s*\/\/ )(packages|node_modules)\/\S+$/gm)),
];

/** The other projects among these sources. */
const packagesAmong = (sources: readonly string[]): string[] => [
  ...new Set(sources.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [])),
];

/** What importing a bundle loads. */
function loadedBy(entry: string): { files: string[]; sources: string[]; builtIns: Set<string> } {
  const [chunks, builtIns] = [new Set([entry]), new Set<string>()];
  for (const chunk of chunks)
    for (const [, path = ''] of textOf(chunk).matchAll(/(?:from|^import) "(.+)";$/gm))
      (path.startsWith('./') ? chunks : builtIns).add(path);
  const files = [...chunks].map((chunk) => join(dist, chunk));
  return { files, sources: [...chunks].map(textOf).flatMap(sourcesIn), builtIns };
}

test('the unpacked package has at most 13.2 MB', () => {
  expect(sizeBytesOf(filesIn(join(modules, 'rserpool')))).toBeLessThanOrEqual(13.2e6);
});

/** Both the code and the number of files decide how long an import takes. `bench/import` measures that. */
const limits: Readonly<Record<string, { kilobytes: number; files: number; packages?: string[] }>> = {
  index: { kilobytes: 1840, files: 20 },
  tasks: { kilobytes: 1900, files: 24 },
  rpc: { kilobytes: 2580, files: 28 },
  'rpc-handler': { kilobytes: 1120, files: 16 },
  'rpc-testing': { kilobytes: 2580, files: 26 },
  agent: { kilobytes: 1310, files: 17 },
  operations: { kilobytes: 1280, files: 18 },
  simulator: { kilobytes: 1130, files: 25, packages: ['csv-parse', 'csv-stringify'] },
};
const textDecoder = '@exodus/bytes';

describe.each(Object.keys(nodeSourcesOf('rserpool')))('importing %s.js', (name) => {
  const { kilobytes = 0, files = 0, packages = [] } = limits[name] ?? {};

  test(`loads at most ${kilobytes} kB in ${files} files`, () => {
    const loaded = loadedBy(`${name}.js`).files;
    expect(sizeBytesOf(loaded) / 1000).toBeLessThanOrEqual(kilobytes);
    expect(loaded.length).toBeLessThanOrEqual(files);
  });

  test("loads nothing of the command, and no other project's code that it does not need", () => {
    const { sources } = loadedBy(`${name}.js`);
    expect(sources).toContainEqual(expect.stringMatching(/^packages\/wire\//));
    expect(sources.filter((path) => /^packages\/(cli|demo|jobs|sara)\//.test(path))).toEqual([]);
    expect(
      packagesAmong(sources)
        .filter((each) => each !== textDecoder)
        .sort(),
    ).toEqual(packages);
  });

  test('needs no `require`, which bundlers warn about', () => {
    const code = loadedBy(`${name}.js`).files.map((file) => readFileSync(file, 'utf8'));
    expect(code.join().match(/createRequire\d*\(import\.meta|typeof require\b/g)).toBeNull();
  });
});

test('rserpool loads nothing of rserpool/operations', () => {
  const operations: unknown = expect.stringMatching(/^packages\/operations\//);
  expect(loadedBy('operations.js').sources).toContainEqual(operations);
  expect(loadedBy('index.js').sources).not.toContainEqual(operations);
});

test.each([
  'pool-engine/src/registrar/',
  'pool-engine/src/pool-element/',
  'pool-engine/src/pool-user/',
  'pool/src/pool-element/pool-element.ts',
  'sctp/src/association/',
  'sctp/src/endpoint/',
  'transport/src/tcp/tcp-transport.ts',
  'wire/src/enrp/',
])('rserpool/rpc/handler leaves out %s', (path) => {
  const loaded = (entry: string) => loadedBy(entry).sources.filter((source) => source.includes(path));
  expect(loaded('index.js')).not.toEqual([]);
  expect(loaded('rpc-handler.js')).toEqual([]);
});

test.each(['node:dgram', 'node:tls', 'node:worker_threads'])(
  'rserpool/rpc/handler does not import %s',
  (name) => {
    expect(loadedBy('index.js').builtIns).toContain(name);
    expect(loadedBy('rpc-handler.js').builtIns).not.toContain(name);
  },
);

test('no module is in two chunks, so the entries and the command share all module state', () => {
  const sources = readdirSync(dist)
    .filter((file) => file.endsWith('.js'))
    .map(textOf)
    .flatMap(sourcesIn);
  expect(sources).toContain('packages/pool/src/registrar/registrar.ts');
  expect(sources.filter((path, index) => sources.indexOf(path) !== index)).toEqual([]);
});

test('no file is a source map, names one, or has a path of this machine', () => {
  const unwanted = (path: string): boolean => {
    const text = readFileSync(path, 'utf8');
    return path.endsWith('.map') || /^\/\/# sourceMappingURL=/m.test(text) || text.includes(root);
  };
  expect(filesIn(modules).filter(unwanted)).toEqual([]);
});

test('all bundled code of other projects has its licence, and is in the inventory', () => {
  const bundledIn = (name: string): string[] =>
    packagesAmong(
      filesIn(join(modules, name, 'dist')).flatMap((path) => sourcesIn(readFileSync(path, 'utf8'))),
    );
  const bundled = bundledIn('rserpool');
  const inventory = JSON.parse(textOf('third-party-packages.json')) as { name: string }[];
  const licences = `\n${textOf('third-party-licences.txt')}`;
  expect(bundled).toContain('commander');
  expect(inventory.map(({ name }) => name)).toEqual(expect.arrayContaining(bundled));
  expect(bundled.filter((name) => !licences.includes(`\n${name} `))).toEqual([]);
  // These have no such files.
  expect([...bundledIn('sctp'), ...bundledIn('opentelemetry')]).toEqual([]);
});

test.each(['esm', 'cjs'] as const)('an application that bundles the library as %s runs', (format) => {
  const contents = `
    import { Registrar, silent } from 'rserpool';
    import { listServers } from 'rserpool/operations';
    import { connect, serve } from 'rserpool/rpc';
    Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent }).then(async (registrar) => {
      const options = { registrars: [registrar.asapAddress], log: silent };
      await serve('greeter', { hello: () => 'Hello' }, { ...options, methods: ['hello'] });
      console.log(await connect('greeter', options).hello(), typeof listServers);
      process.exit();
    });`;
  const outfile = join(project, format === 'esm' ? 'bundled.mjs' : 'bundled.cjs');
  const stdin = { contents, resolveDir: project };
  const { warnings } = buildSync({ stdin, outfile, format, bundle: true, platform: 'node' });
  expect(warnings).toEqual([]);
  expect(execFileSync(process.execPath, [outfile], { encoding: 'utf8' })).toBe('Hello function\n');
});

test('a CommonJS bundle that cannot find the worker thread names the remedy', () => {
  const contents = `
    import { serve } from 'rserpool/rpc';
    const options = { registrars: ['127.0.0.1:1'], methods: ['hello'], asapIn: 'worker' };
    serve('greeter', { hello: () => 'Hello' }, options).catch((error) => console.log(error.message));`;
  const outfile = join(project, 'with-worker.cjs');
  buildSync({ stdin: { contents, resolveDir: project }, outfile, bundle: true, platform: 'node' });
  expect(execFileSync(process.execPath, [outfile], { encoding: 'utf8' })).toMatch(
    /^\[worker-failed\] .*mark rserpool as external/m,
  );
});

describe.each([
  ['ES modules', 'await import', '--input-type=module'],
  ['CommonJS', 'require', '--no-experimental-require-module'],
])('as %s', (_format, load, flag) => {
  const run = (code: string): string =>
    execFileSync(process.execPath, [flag, '-e', code], { cwd: project, encoding: 'utf8' }).trim();

  test.each(['agent', 'operations', 'rpc', 'rpc/handler', 'rpc/testing'])(
    'rserpool/%s can be loaded first, and classes are shared',
    (entry) => {
      const code = `${load}('rserpool/${entry}');
      const [root, rpc, web] = [${load}('rserpool'), ${load}('rserpool/rpc'), ${load}('rserpool/rpc/handler')];
      console.log(new Set([rpc.CallError.prototype, web.CallError.prototype]).size, root.Registrar === rpc.Registrar);`;
      expect(run(code)).toBe('1 true');
    },
  );

  test('the browser entry knows its sessions, and throws its own CallError', () => {
    const code = `const { CallError, clearSession, connect } = ${load}('rserpool/rpc/browser');
      clearSession(connect('/api').session());
      try { connect('/api', { retries: 1 }) } catch (error) { console.log(error instanceof CallError) }`;
    expect(run(code)).toBe('true');
  });

  test('a stack names the functions of the library', () => {
    const code = `try { (${load}('rserpool/rpc/handler')).handler({}, {}) } catch (error) { console.log(error.stack) }`;
    expect(run(code)).toMatch(/^\s+at (\w+\.)?handler\d* \(.*rserpool.dist.bundle/m);
  });
});
