import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { listenAddressFor } from '../../../pool/src/pool-element/element-addresses.ts';
import { serve, silent } from '../../src/index.ts';
import { meantName } from '../../../core/src/misspelling.ts';
import { poolElementChecks } from '../../../pool/src/pool-element/pool-element-options.ts';
import { poolUserChecks } from '../../../pool/src/pool-user/pool-user.ts';
import { registrarChecks } from '../../../pool/src/registrar/registrar.ts';
import { ask, echo, newUser, startElement, startRegistrar } from '../../../pool/test/world.ts';

const warnings = () => vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined).mock.calls;
afterEach(() => vi.restoreAllMocks());

test('a load above 1 is in the units of the wire, with one warning', async () => {
  const warned = warnings();
  const registrar = await startRegistrar();
  const policy = { name: 'least-used', load: 0x80000000 } as const;
  const element = await startElement([registrar], { policy, serve: echo('a') });
  const [found] = await newUser([registrar]).resolve('TestPool');
  expect(found?.policy).toEqual({ name: 'least-used', load: 0x80000000 / 0xffffffff });
  element.updatePolicy({ ...policy, load: 2 });
  expect(element.state.policy).toEqual({ name: 'least-used', load: 2 / 0xffffffff });
  expect(warned).toEqual([[expect.stringContaining('policy.load above 1'), 'DeprecationWarning']]);
});

test('removed and spare options warn', async () => {
  const warned = warnings();
  const settings: object = { maxBadElementReports: 5, colour: 'red', announce: false };
  await startRegistrar(settings);
  expect(warned.map(([text]) => text)).toEqual([
    "rserpool: the option 'maxBadElementReports' has no effect",
    "rserpool: Registrar.start has no option 'colour', and ignores it",
  ]);
});

test.each([
  ['timeout', 'timeoutMs'],
  ['timeoutSeconds', 'timeoutMs'],
  ['max_sessions', 'maxSessions'],
  ['TLS', 'tls'],
  ['tsl', 'tls'],
  ['cookie', 'cookies'],
  ['registratonLive', 'registrationLifeMs'],
  ['port', undefined],
])('the option %s is taken for a misspelling of %s', (name, meant) => {
  expect(meantName(name, Object.keys(poolElementChecks))).toBe(meant);
});

test('no option of one class is a misspelling for another, so they can share their settings', () => {
  const tables = [poolElementChecks, poolUserChecks, registrarChecks].map((table) => Object.keys(table));
  for (const known of tables)
    expect(tables.flat().filter((name) => !known.includes(name) && meantName(name, known))).toEqual([]);
});

test.each([{ deadlineMs: 60_000 }, { signal: new AbortController().signal }])(
  'a client with %o may start before its server',
  async (patience) => {
    const registrar = await startRegistrar();
    const user = newUser([registrar]);
    const opening = user.openSession('TestPool', patience);
    await expect(user.openSession('TestPool')).rejects.toThrow('[unknown-pool]');
    await startElement([registrar], { serve: echo('a') });
    expect(await ask(await opening, 'x')).toBe('a:x');
  },
);

test('one client gets all of maxSessions, and deregister may listen to a signal', async () => {
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: echo('a'), maxSessions: 20 });
  const user = newUser([registrar]);
  for (let count = 0; count < 20; count++) await ask(await user.openSession('TestPool'), 'x');
  expect(element.sessions.size).toBe(20);
  await element.deregister('SIGTERM' as never);
  expect(registrar.state.pools).toEqual([]);
});

test('a server whose registrar is localhost listens on loopback, and only there needs no key', async () => {
  expect(await listenAddressFor(['sctp://localhost:3863'])).toBe('127.0.0.1');
  class Counter {
    count = 0;
    add(): number {
      return ++this.count;
    }
  }
  const registrar = await startRegistrar();
  const options = { registrars: [registrar.asapAddress.replace('127.0.0.1', 'localhost')], log: silent };
  const server = await serve('counters', Counter, options);
  onTestFinished(() => server.abort());
  await expect(serve('counters', Counter, { ...options, listen: '0.0.0.0:0' })).rejects.toThrow(
    'RSERPOOL_KEY',
  );
});
