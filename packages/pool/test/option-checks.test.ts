import { expect, test } from 'vitest';
import { meantName } from '../../pool-engine/src/misspelling.ts';
import { listenAddressFor } from '../src/pool-element/element-addresses.ts';
import { poolElementChecks } from '../src/pool-element/pool-element-options.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

test('an unknown option is an error, also if it resembles no other', async () => {
  const colour: object = { colour: 'red' };
  const text = (owner: string): string =>
    `[invalid-argument] ${owner}: there is no option 'colour'. Remove it`;
  const registrar = await startRegistrar();
  await expect(startRegistrar(colour)).rejects.toThrow(text('Registrar.start'));
  await expect(startRegistrar({ timers: colour })).rejects.toThrow(text('timers'));
  await expect(startElement([registrar], colour)).rejects.toThrow(text('PoolElement.register'));
  expect(() => newUser([registrar], colour)).toThrow(text('PoolUser'));
  await expect(newUser([registrar]).openSession('echo', colour)).rejects.toThrow(text('openSession'));
  await expect(newUser([registrar]).resolve('echo', colour)).rejects.toThrow(text('resolve'));
});

test('options that could be inherited are an error', async () => {
  const user = newUser([await startRegistrar()]);
  for (const options of [AbortSignal.abort(), Object.create({ timeoutMs: 1 }) as object])
    await expect(user.openSession('echo', options)).rejects.toThrow('openSession: expected a plain object');
});

test("'capacity' without a policy module is an error", async () => {
  await expect(startElement([await startRegistrar()], { serve: echo('a'), capacity: 2 })).rejects.toThrow(
    "capacity: only a 'policyModule' reads this option",
  );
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

test.each([{ deadlineMs: 60_000 }, { signal: new AbortController().signal }])(
  'a client with %o may start before its server',
  async (patience) => {
    const registrar = await startRegistrar();
    const user = newUser([registrar]);
    const opening = user.openSession('TestPool', { commits: false, ...patience });
    await expect(user.openSession('TestPool', { commits: false })).rejects.toThrow('[unknown-pool]');
    await startElement([registrar], { serve: echo('a') });
    expect(await ask(await opening, 'x')).toBe('a:x');
  },
);

test('one client gets all of maxSessions, and deregister may listen to a signal', async () => {
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: echo('a'), maxSessions: 20 });
  const user = newUser([registrar]);
  for (let count = 0; count < 20; count++)
    await ask(await user.openSession('TestPool', { commits: false }), 'x');
  expect(element.sessions.size).toBe(20);
  await element.deregister('SIGTERM' as never);
  expect(registrar.state.pools).toEqual([]);
});

test('a server whose registrar is localhost listens on loopback', async () => {
  expect(await listenAddressFor(['sctp://localhost:3863'])).toBe('127.0.0.1');
});
