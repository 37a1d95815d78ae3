// One process of a default pool of 0.8.0 is upgraded without the changelog's step. It must work, or fail with that step.
import { until } from '@rserpool/testkit/until';
import * as today from 'rserpool';
import { listServers } from 'rserpool/operations';
import { describe, expect, onTestFinished, test } from 'vitest';
import { released, rpcLibraries } from './libraries.ts';

type Version = '0.8.0' | 'today';
const libraries = { '0.8.0': released.pools, today };
const step = 'set RSERPOOL_TRANSPORT=sctp-udp';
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
  ['today', '0.8.0'],
  ['0.8.0', 'today'],
] as const)('a registrar of %s joins one of %s, and they share their pools', async (joining, running) => {
  const first = await startRegistrar(running);
  await startServer('0.8.0', 'first', { registrars: first.registrars });
  const second = await startRegistrar(joining, [first.enrp]);
  await startServer('0.8.0', 'second', { registrars: second.registrars });
  await until(() => [first, second].every(({ registrar }) => registrar.state.pools.length === 2));
  expect(await greet('0.8.0', 'first', { registrars: second.registrars })).toBe('hello');
  expect(await greet('0.8.0', 'second', { registrars: first.registrars })).toBe('hello');
});

describe('at an upgraded registrar', () => {
  test.each([
    ['today', '0.8.0'],
    ['0.8.0', 'today'],
  ] as const)('a client of %s calls a server of %s', async (client, server) => {
    const { registrars } = await startRegistrar('today');
    await startServer(server, 'pool', { registrars });
    expect(await greet(client, 'pool', { registrars })).toBe('hello');
  });

  test('an upgraded server joins those of 0.8.0 only with the step', async () => {
    const { registrars } = await startRegistrar('today');
    await startServer('0.8.0', 'pool', { registrars });
    await expect(startServer('today', 'pool', { registrars })).rejects.toThrow(step);
    await startServer('today', 'pool', { registrars, transport: 'sctp-udp' });
  });
});

describe('at a registrar of 0.8.0', () => {
  test('an upgraded server and client name the step', async () => {
    const { registrars } = await startRegistrar('0.8.0');
    await Promise.all([
      expect(startServer('today', 'pool', { registrars })).rejects.toThrow(step),
      expect(
        new today.PoolUser({ registrars, log, signal: AbortSignal.timeout(100_000) }).resolve('pool'),
      ).rejects.toThrow(step),
    ]);
  });

  test("an operator's command names the step", async () => {
    const { enrp } = await startRegistrar('0.8.0');
    await expect(listServers({ registrars: [enrp], log })).rejects.toThrow(step);
  });
});
