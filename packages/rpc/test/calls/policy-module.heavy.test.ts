import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, silent } from '../../src/index.ts';
import type { PolicyMember, PolicyModule } from '@rserpool/pool';
import type { Log, Registrar } from '../../src/index.ts';
import { testPool } from '../sctp-test-pool.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { ask, echo, newUser, startElement, startRegistrar } from '../../../pool/test/world.ts';
import { serveAll, type ServerOptions } from '../calls-world.ts';

const bytesOf = ({ policy }: Pick<PolicyMember, 'policy'>): number[] =>
  policy.name === 'other' ? [...policy.data] : [];

const shortestDelay: PolicyModule = {
  name: 'shortest-delay',
  type: 0x80000010,
  report: ({ sessions, capacity, maxSessions }) => Uint8Array.of(sessions, capacity, maxSessions),
  accepts: (policy) => bytesOf({ policy }).length === 3,
  createOrder<M extends PolicyMember>() {
    const members = new Set<M>();
    const delayOf = (member: M): number => {
      const [sessions = 0, capacity = 1] = bytesOf(member);
      return (sessions + 1) / capacity;
    };
    return {
      add: (member: M) => void members.add(member),
      update: () => undefined,
      remove: (member: M) => void members.delete(member),
      select: (items: number) => [...members].sort((a, b) => delayOf(a) - delayOf(b)).slice(0, items),
    };
  },
};
const policies = [shortestDelay];
const server = { policyModule: shortestDelay, serve: echo('a'), minimumReregistrationIntervalMs: 1 };

function reportsAt(registrar: Registrar): number[][] {
  const elements = registrar.state.pools[0]?.elements ?? [];
  return elements.toSorted((a, b) => a.elementId - b.elementId).map(bytesOf);
}

function untilSessions(registrar: Registrar, ...counts: number[]): Promise<void> {
  return until(() => expect(reportsAt(registrar).map(([sessions]) => sessions)).toEqual(counts));
}

async function servedWithPolicy<H extends object>(handlers: H, options: ServerOptions = {}) {
  const registrar = await startRegistrar({ policies });
  const shared = { registrars: [registrar.asapAddress], log: silent };
  const element = await serveAll(handlers, {
    ...shared,
    policyModule: shortestDelay,
    ...options,
  });
  onTestFinished(() => element.abort());
  const pool = connect<H>('Pool', { ...shared, timeoutMs: Infinity });
  onTestFinished(() => pool.close());
  return { registrar, pool };
}

function slip(): never {
  throw new Error('slip');
}

test('sessions follow the reports, and are counted where they continue after a drain', async () => {
  const registrar = await startRegistrar({ policies });
  const slow = await startElement([registrar], { ...server, elementId: 1, capacity: 2, maxSessions: 9 });
  await startElement([registrar], { ...server, elementId: 2, capacity: 5, maxSessions: 8 });
  expect(reportsAt(registrar).map(String)).toEqual(['0,2,9', '0,5,8']);
  const user = newUser([registrar]);
  await user.openSession('TestPool', { commits: false });
  await untilSessions(registrar, 0, 1);
  await user.openSession('TestPool', { commits: false });
  await untilSessions(registrar, 0, 2);
  const third = await user.openSession('TestPool', { commits: false });
  await untilSessions(registrar, 1, 2);
  await slow.drain(200);
  await untilSessions(registrar, 3);
  await third.close();
  await untilSessions(registrar, 2);
});

test('serve with an object reports its running and queued calls and its streams', async () => {
  const released = deferred();
  const handlers = {
    wait: () => released.promise,
    async *items() {
      for (;;) yield await Promise.resolve(1);
    },
  };
  const { registrar, pool } = await servedWithPolicy(handlers, { maxConcurrentCalls: 2 });
  for await (const item of pool.items()) {
    expect(item).toBe(1);
    await untilSessions(registrar, 1);
    const calls = [pool.wait(), pool.wait(), pool.wait()];
    await untilSessions(registrar, 4);
    released.resolve();
    await Promise.all(calls);
    await untilSessions(registrar, 1);
    break;
  }
  await untilSessions(registrar, 0);
});

test('serve with a class reports its sessions, although they share a connection', async () => {
  const released = deferred();
  class Waiter {
    wait(): Promise<void> {
      return released.promise;
    }
  }
  const { registrar, pool } = await servedWithPolicy(Waiter);
  const sessions = [pool.session(), pool.session()];
  const calls = sessions.flatMap((session) => [session.wait(), session.wait()]);
  await untilSessions(registrar, 2);
  released.resolve();
  await Promise.all(calls);
  await Promise.all(sessions.map((session) => session.close()));
  await untilSessions(registrar, 0);
});

test('serve rejects a load that the policy would not get', async () => {
  await expect(servedWithPolicy({ one: () => 1 }, { load: () => 0 })).rejects.toThrow(
    "load: the report() of 'policyModule' replaces this option",
  );
});

test('testPool gives the policy to its registrar', async () => {
  const pool = await testPool(
    { one: () => 1 },
    { policyModule: shortestDelay, log: silent, methods: ['one'] },
  );
  onTestFinished(() => pool.close());
  expect(await pool.one()).toBe(1);
});

test.each<[string, unknown]>([
  ['a module', { default: shortestDelay }],
  ['a module that was compiled to CommonJS', { default: { default: shortestDelay } }],
  [
    'a module with parameters',
    {
      parameters: { type: 0x80000011 },
      default: ({ type }: { type: number }) => ({ ...shortestDelay, type }),
    },
  ],
])('registrars, servers and clients take %s', async (_name, imported) => {
  const policyModule = imported as PolicyModule;
  const registrar = await startRegistrar({ policies: [policyModule] });
  for (const capacity of [1, 3, 2])
    await startElement([registrar], { ...server, policyModule, capacity, elementId: capacity });
  const user = newUser([registrar], { policies: [policyModule], staleCacheMs: Infinity });
  for (let count = 0; count < 3; count++)
    expect((await user.resolve('TestPool')).map(({ elementId }) => elementId)).toEqual([3, 2, 1]);
});

const reporting = (report: () => unknown): object => ({ policyModule: { ...shortestDelay, report } });

test.each<[string, object]>([
  ['expected an imported policy', { policyModule: './mine.mjs' }],
  ['call it with its parameters', { policyModule: () => shortestDelay }],
  ['await it', { policyModule: Promise.resolve(shortestDelay) }],
  ["expected 'type' from 0x80000000", { policyModule: { ...shortestDelay, type: 1 } }],
  ["pass a custom policy as the option 'policyModule'", { policy: shortestDelay, policyModule: undefined }],
  ["policy: the option 'policyModule' already sets", { policy: { name: 'random' } }],
  ['capacity: expected a number above 0', { capacity: 0 }],
  ['its first report() has failed: slip', reporting(slip)],
  ['expected a Uint8Array from report(), got number', reporting(() => 1)],
  ['cannot be async', reporting(() => Promise.reject(new Error('slip')))],
  ['accepts() refuses the 1 bytes', reporting(() => Uint8Array.of(1))],
  ['expected at most 64000 bytes', reporting(() => new Uint8Array(70_000))],
  ["it reads 'sessions', but", { serve: undefined, service: 'tcp:127.0.0.1:1' }],
  ['the registrar lacks the custom policy 0x80000010', {}],
])('a server does not start: %s', async (text, options) => {
  const registrar = await startRegistrar({ log: silent });
  await expect(startElement([registrar], { ...server, log: silent, ...options })).rejects.toThrow(text);
});

test("a large report names the registrar's limit, and works once that is raised", async () => {
  const policyModule = { ...shortestDelay, accepts: () => true, report: () => new Uint8Array(600) };
  const registrar = await startRegistrar({ policies: [policyModule], limits: { maxElementBytes: 1_024 } });
  const log = vi.fn<Log>();
  await startElement([registrar], { ...server, policyModule, log });
  expect(reportsAt(registrar)[0]).toHaveLength(600);
  expect(log.mock.calls.filter(([, event]) => event === 'large policy report')).toMatchObject([
    ['warn', 'large policy report', { text: expect.stringMatching(/600 bytes.*maxElementBytes/) as unknown }],
  ]);
});

test('a later report that fails is logged, and the session goes on', async () => {
  const registrar = await startRegistrar({ policies });
  const log = vi.fn<Log>();
  const policyModule: PolicyModule = {
    ...shortestDelay,
    report: ({ sessions }) => (sessions === 1 ? slip() : Uint8Array.of(sessions, 1, 1)),
  };
  await startElement([registrar], { ...server, policyModule, log });
  const user = newUser([registrar]);
  expect(await ask(await user.openSession('TestPool', { commits: false }), 'x')).toBe('a:x');
  expect(log.mock.calls.map(([, , fields]) => fields?.['text'])).toContain('shortest-delay, report(): slip');
  await untilSessions(registrar, 0);
  await user.openSession('TestPool', { commits: false });
  await untilSessions(registrar, 2);
});

test('a server returns with its last report after its registrar has once started without the policy', async () => {
  const [port] = await freePorts(1);
  const options = { asap: `127.0.0.1:${port}`, log: silent };
  const first = await startRegistrar({ ...options, policies });
  const element = await startElement([first], { ...server, log: silent });
  await newUser([first], { log: silent }).openSession('TestPool', { commits: false });
  await untilSessions(first, 1);
  await first.stop();
  const forgetful = await startRegistrar(options);
  await until(() => element.state.phase === 'rejected');
  await forgetful.stop();
  await untilSessions(await startRegistrar({ ...options, policies }), 1);
});
