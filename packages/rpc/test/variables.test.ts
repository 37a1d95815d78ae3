import { afterEach, expect, test, vi } from 'vitest';
import { PoolElement, PoolUser, Registrar } from '@rserpool/pool';
import { connect, serve, silent } from '../src/index.ts';

afterEach(() => vi.unstubAllEnvs());

const guards = [
  'CREDENTIAL',
  'ACCESS',
  'SCOPE',
  'TLS',
  'TLS_KEY',
  'TLS_CA',
  'TLS_PSK_FILE',
  'TLS_SERVER_NAME',
];
const starts = [
  () => Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' }),
  () => PoolElement.register({ pool: 'P', registrars: [], commits: false, serve: () => undefined }),
  () => serve('P', { hello: () => 1 }, { methods: ['hello'], registrars: [] }),
  () => new PoolUser(),
  () => connect('P'),
];

test.each(guards)('an empty RSERPOOL_%s stops every component', async (name) => {
  for (const gap of ['', ' \n']) {
    vi.stubEnv(`RSERPOOL_${name}`, gap);
    for (const start of starts)
      await expect(Promise.resolve().then<unknown>(start)).rejects.toThrow(
        `[invalid-argument] RSERPOOL_${name}: expected a value, but it is empty`,
      );
  }
});

test('an empty RSERPOOL_KEY does not leave the state of sessions readable', async () => {
  class Counter {
    count = 0;
    add(): number {
      return ++this.count;
    }
  }
  vi.stubEnv('RSERPOOL_KEY', '');
  await expect(serve('P', Counter, { methods: ['add'], registrars: [], log: silent })).rejects.toThrow(
    'RSERPOOL_KEY: expected',
  );
});

test('a list of required labels must have one', () => {
  vi.stubEnv('RSERPOOL_REQUIRE_LABEL', ',');
  expect(() => new PoolUser()).toThrow('RSERPOOL_REQUIRE_LABEL: expected');
});

test('options follow the same rule', () => {
  expect(() => new PoolUser({ credential: ' ' })).toThrow('credential: expected a text that is not empty');
  expect(() => new PoolUser({ tlsFiles: { serverName: ' ' } })).toThrow('tlsFiles.serverName: expected');
});

test('empty variables that protect nothing, or that are not read, count as absent', () => {
  for (const name of ['REGISTRAR', 'TRANSPORT', 'ANNOUNCE', 'PREFER_LABEL', 'SCOPE'])
    vi.stubEnv(`RSERPOOL_${name}`, '');
  expect(() => new PoolUser({ scope: 'production' })).not.toThrow();
  expect(() => new PoolUser({ environment: false })).not.toThrow();
});
