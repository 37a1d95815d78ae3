// How the library is cut into chunks, and its source maps.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const project = mkdtempSync(join(tmpdir(), 'rserpool-bundles-'));
const modules = join(project, 'node_modules');
const dist = join(modules, 'rserpool/dist');

beforeAll(() => {
  execFileSync(process.execPath, ['--import', 'tsx', 'scripts/npm-packages.ts', modules], { cwd: root });
});
afterAll(() => rmSync(project, { recursive: true }));

const sourcesOf = (map: string): string[] =>
  (JSON.parse(readFileSync(map, 'utf8')) as { sources: string[] }).sources;

/** What importing these bundles loads. */
function loadedBy(...entries: string[]): { sources: string[]; builtIns: Set<string> } {
  const [chunks, builtIns] = [new Set(entries), new Set<string>()];
  for (const chunk of chunks)
    for (const [, path = ''] of readFileSync(join(dist, chunk), 'utf8').matchAll(
      /(?:from|^import) "(.+)";$/gm,
    ))
      (path.startsWith('./') ? chunks : builtIns).add(path);
  return { sources: [...chunks].flatMap((chunk) => sourcesOf(join(dist, `${chunk}.map`))), builtIns };
}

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

test('no module is in two chunks, so the entries share all module state', () => {
  const { sources } = loadedBy(
    'index.js',
    'agent.js',
    'operations.js',
    'rpc.js',
    'rpc-handler.js',
    'rpc-testing.js',
  );
  expect(sources).toEqual([...new Set(sources)]);
});

test('each source map that a bundle names exists, and has no path of this machine', () => {
  const bundles = readdirSync(modules, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /\.c?js$/.test(file),
  );
  const maps = bundles.flatMap((file) => {
    const name = /^\/\/# sourceMappingURL=(.+)/m.exec(readFileSync(join(modules, file), 'utf8'))?.[1];
    return name === undefined ? [] : [join(modules, dirname(file), name)];
  });
  expect(maps).toEqual(
    expect.arrayContaining(
      ['rserpool', 'sctp', 'opentelemetry'].map((name) => join(modules, name, 'dist/index.js.map')),
    ),
  );
  const inRepository = /^\.\.\/(packages\/|node_modules\/|entries\.cjs$)/;
  expect(maps.flatMap(sourcesOf).filter((source) => !inRepository.test(source))).toEqual([]);
  expect(maps.filter((map) => readFileSync(map, 'utf8').includes(join(root, 'packages')))).toEqual([]);
});

describe.each([
  ['ES modules', 'await import', '--input-type=module'],
  ['CommonJS', 'require', '--no-experimental-require-module'],
])('as %s', (_format, load, flag) => {
  const run = (code: string, ...flags: string[]): string =>
    execFileSync(process.execPath, [flag, ...flags, '-e', code], { cwd: project, encoding: 'utf8' }).trim();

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

  test.each([
    ['rserpool/rpc/handler', 'handler({}, {})'],
    ['rserpool/rpc/browser', 'clearSession({})'],
  ])('a stack from %s names the TypeScript line that made the error', (entry, call) => {
    const code = `try { (${load}('${entry}')).${call} } catch (error) { console.log(error.stack) }`;
    const stack = run(code, '--enable-source-maps');
    const [, file = '', line] = /node_modules\/rserpool\/(packages\/.+\.ts):(\d+):/.exec(stack) ?? [];
    expect(file, stack).not.toBe('');
    expect(readFileSync(join(root, file), 'utf8').split('\n')[Number(line) - 1]).toMatch(/new \w*Error\(/);
  });
});
