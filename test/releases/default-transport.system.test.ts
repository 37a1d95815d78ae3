// One process of a pool of the last release that names no transport is upgraded. A change of the default would split that pool.
import { until } from '@rserpool/testkit/until';
import * as today from 'rserpool';
import { listServers } from 'rserpool/operations';
import { describe, expect, onTestFinished, test } from 'vitest';
import { released, rpcLibraries } from './libraries.ts';

type Version = '1.0.0' | 'today';
const libraries = { '1.0.0': released.pools, today };
const log = today.silent;
const greeter = { hello: (): string => 'hello' };

/** Users write addresses without a scheme. */
async function startRegistrar(version: Version, peers: readonly string[] = []) {
  const registrar = await libraries[version].Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    peers,
    log,
  });
  onTestFinished(() => registrar.stop());
  const { asapAddress, enrpAddress } = registrar;
  return { registrar, registrars: [new URL(asapAddress).host], enrp: new URL(enrpAddress).host };
}

async function startServer(version: Version, pool: string, options: today.ClientOptions): Promise<void> {
  const server = await rpcLibraries[version].serve(pool, greeter, {
    methods: ['hello'],
    signals: false,
    log,
    ...options,
  });
  onTestFinished(() => server.abort());
}

function greet(version: Version, pool: string, options: today.ClientOptions): Promise<string> {
  const client = rpcLibraries[version].connect<typeof greeter>(pool, { log, timeoutMs: 100_000, ...options });
  onTestFinished(() => client.close());
  return client.hello();
}

test.each([
  ['today', '1.0.0'],
  ['1.0.0', 'today'],
] as const)('a registrar of %s joins one of %s, and they share their pools', async (joining, running) => {
  const first = await startRegistrar(running);
  await startServer('1.0.0', 'first', { registrars: first.registrars });
  const second = await startRegistrar(joining, [first.enrp]);
  await startServer('1.0.0', 'second', { registrars: second.registrars });
  await until(() => [first, second].every(({ registrar }) => registrar.state.pools.length === 2));
  expect(await greet('1.0.0', 'first', { registrars: second.registrars })).toBe('hello');
  expect(await greet('1.0.0', 'second', { registrars: first.registrars })).toBe('hello');
});

describe.each(['today', '1.0.0'] as const)('at a registrar of %s', (version) => {
  test.each([
    ['today', '1.0.0'],
    ['1.0.0', 'today'],
  ] as const)('a client of %s calls a server of %s', async (client, server) => {
    const { registrars } = await startRegistrar(version);
    await startServer(server, 'pool', { registrars });
    expect(await greet(client, 'pool', { registrars })).toBe('hello');
  });

  test("an upgraded server joins one of 1.0.0, and an operator's command lists both", async () => {
    const { registrars, enrp } = await startRegistrar(version);
    await startServer('1.0.0', 'pool', { registrars });
    await startServer('today', 'pool', { registrars });
    expect(await listServers({ registrars: [enrp], log })).toHaveLength(2);
  });
});
