import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import { PoolElement, PoolUser, Registrar, silent } from '../src/index.ts';
import type { Policy, PoolElementOptions } from '../src/index.ts';
import { poolElementChecks } from '../src/pool-element/pool-element-options.ts';
import { poolUserChecks } from '../src/pool-user/pool-user.ts';
import { registrarChecks } from '../src/registrar/registrar.ts';
import { sessionChecks } from '../src/pool-user/session-options.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

const serve = (): void => undefined;

test.each<[string, object, (options: object) => unknown]>([
  ['Registrar.start', registrarChecks, (options) => Registrar.start(options)],
  [
    'register',
    poolElementChecks,
    (options) => PoolElement.register({ pool: 'P', commits: false, serve, ...options }),
  ],
  ['PoolUser', poolUserChecks, (options) => new PoolUser(options)],
  ['openSession', sessionChecks, (options) => new PoolUser().openSession('P', options)],
])('%s checks every option', async (_name, checks, use) => {
  for (const name of Object.keys(checks)) {
    const attempt = async (): Promise<void> => {
      await use({ [name]: NaN });
    };
    await expect(attempt()).rejects.toThrow(
      new RegExp(`^\\[invalid-argument\\] ${name}: expected .*, got NaN`),
    );
  }
});

test.each<[Partial<Record<keyof PoolElementOptions | 'registrar', unknown>>, string]>([
  [{ registrar: ['10.0.0.1'] }, "PoolElement.register: there is no 'registrar'; did you mean 'registrars'?"],
  [
    { registrars: '10.0.0.1' },
    "registrars: expected a list of addresses like ['10.0.0.1:3863'], got '10.0.0.1'",
  ],
  [{ serve: undefined }, 'serve: expected a function, got nothing'],
  [{ commits: undefined }, "commits: a server with 'serve' must set this option. Set 'commits: true' if"],
  [{ maxSessions: '4' }, "maxSessions: expected a whole number from 1 on, got '4'"],
  [
    { timing: { heartbeatIntervalMs: -1 } },
    'timing.heartbeatIntervalMs: expected a number from 0 on, got -1',
  ],
  [
    { policy: { name: 'least-used' } },
    'policy.load: expected a fraction from 0 to 1 (0.5 is 50 %), got nothing',
  ],
  [
    { policy: { name: 'least-used', laod: 1 } },
    "policy 'least-used': there is no 'laod'; did you mean 'load'?",
  ],
  [
    { policy: { name: 'leastused' } },
    'policy.name: expected one of round-robin, weighted-round-robin, random, ',
  ],
])('%j', async (options, message) => {
  const wrong = { pool: 'P', commits: false, serve, ...options } as PoolElementOptions;
  await expect(PoolElement.register(wrong)).rejects.toThrow(`[invalid-argument] ${message}`);
});

test('undefined is as good as not given', async () => {
  const registrar = await startRegistrar({ limits: undefined, peers: undefined });
  const names = Object.keys(poolElementChecks).map((name) => [name, undefined] as const);
  const element = await startElement([registrar], { serve: echo('a') });
  const other = await PoolElement.register({
    ...Object.fromEntries(names),
    pool: 'TestPool',
    registrars: [registrar.asapAddress],
    commits: false,
    serve,
  });
  expect(registrar.state.pools[0]?.elements).toHaveLength(2);
  await Promise.all([element.abort(), other.abort()]);
});

test('loads are fractions wherever applications see them, and a wrong update harms nothing', async () => {
  const registrar = await startRegistrar();
  const policy: Policy = { name: 'least-used-degradation', load: 0.25, degradation: 0.1 };
  const element = await startElement([registrar], { policy, serve: echo('a') });
  const [resolved] = await newUser([registrar]).resolve('TestPool');
  const policies = [element.state.policy, resolved?.policy, registrar.state.pools[0]?.elements[0]?.policy];
  for (const seen of policies) {
    expect(seen).toMatchObject({
      load: expect.closeTo(0.25, 6) as number,
      degradation: expect.closeTo(0.1, 6) as number,
    });
  }
  for (const wrong of [{ ...policy, load: 1.5 }, { ...policy, load: NaN }, { name: 'random' }, undefined])
    expect(() => element.updatePolicy(wrong as Policy)).toThrow('[invalid-argument] policy');
  element.updatePolicy({ ...policy, load: 1 });
  await until(() => registrar.engine.statistics.reregistrations > 0);
  expect(element.state).toMatchObject({ phase: 'registered', policy: { load: 1 } });
});

test('leaving ends in its time, also when no registrar is left', async () => {
  const registrar = await startRegistrar();
  const start = (): Promise<PoolElement> =>
    startElement([registrar], { serve: echo('a'), deregistrationTimeoutMs: 600_000, log: silent });
  const [drained, deregistered, aborted] = [await start(), await start(), await start()];
  const user = newUser([registrar], { log: silent });
  await Promise.all([1, 2, 3].map(() => user.openSession('TestPool', { commits: false })));
  await registrar.stop();
  await Promise.all([drained.drain(300), deregistered.deregister(300), aborted.abort()]);
  await user.close();
  await expect(drained.drain(-1)).rejects.toThrow('[invalid-argument] timeoutMs');
});

test('a client may wait for the first server of a pool', async () => {
  const registrar = await startRegistrar();
  const opening = newUser([registrar]).openSession('TestPool', {
    commits: false,
    waitForPool: true,
    timeoutMs: Infinity,
  });
  await startElement([registrar], { elementId: 7, serve: echo('a') });
  expect((await opening).state.element?.elementId).toBe(7);
});

test('without a log, errors of `serve` are on the console with their stack, but not each time', async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  const registrar = await startRegistrar();
  let sessions = 0;
  await startElement([registrar], {
    serve: () => {
      sessions++;
      throw new TypeError('no such table');
    },
  });
  await newUser([registrar], { log: silent }).openSession('TestPool', { commits: false });
  await until(() => sessions > 2);
  const [first = []] = printed.mock.calls;
  expect(first[0]).toMatch(
    /^rserpool: serve threw: TypeError: no such table\n +at .*options\.heavy\.test\.ts/,
  );
  expect(printed.mock.calls.length).toBeLessThan(sessions);
  printed.mockRestore();
});
