import { spawnSync } from 'node:child_process';
import { EventEmitter, on, once } from 'node:events';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { idText } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { PoolElement } from '@rserpool/pool';
import type { Call } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, failureOf, servedPool, withNewKey } from '../calls-world.ts';

const probes = '127.0.0.1:0';

async function metricsOf(server: PoolElement): Promise<string> {
  return (await fetch(`http://${server.probesAddress ?? ''}/metrics`)).text();
}

/** The values by name and labels, without what all have in common. */
async function valuesOf(server: PoolElement): Promise<Record<string, number>> {
  const samples = (await metricsOf(server)).matchAll(/^rserpool_server_(.*?),?pool="Pool".*} (.*)$/gm);
  return Object.fromEntries(
    [...samples].map(([, name = '', value]) => [name.replace('{', ' ').trim(), Number(value)]),
  );
}

/** A pool whose only server has metrics. */
async function measuredPool<H extends object>(handlers: H, options = {}) {
  const world = await servedPool(handlers, options);
  const server = await world.addServer({ probes });
  await world.removeOldest();
  return { ...world, server };
}

const handlers = {
  hello: () => 'hello',
  refuse(code: string) {
    throw new CallError(code, 'no');
  },
  crash() {
    throw new Error('a bug');
  },
};

test('a server counts calls, errors and durations by method', async () => {
  const { pool, server } = await measuredPool(handlers);
  expect(await valuesOf(server)).toMatchObject({
    'calls_total method="hello"': 0,
    'call_errors_total method="crash",code="failed"': 0,
  });
  await Promise.all([
    pool.hello(),
    pool.hello(),
    failureOf(pool.refuse('sold-out')),
    failureOf(pool.crash()),
  ]);
  expect(await valuesOf(server)).toMatchObject({
    'calls_total method="hello"': 2,
    'call_errors_total method="hello",code="failed"': 0,
    'call_errors_total method="crash",code="failed"': 1,
    'call_errors_total method="refuse",code="sold-out"': 1,
    'call_duration_seconds_bucket method="hello",le="+Inf"': 2,
    'call_duration_seconds_count method="crash"': 1,
    'call_outcomes_total method="hello",outcome="ok"': 2,
    'call_outcomes_total method="hello",outcome="moved"': 0,
    'call_outcomes_total method="crash",outcome="failed"': 1,
    'call_outcomes_total method="refuse",outcome="declined"': 1,
    'call_wait_seconds_count method="hello"': 2,
    'call_wait_seconds_count method="crash"': 0,
    'call_failovers_total method="hello"': 0,
  });
});

test.skipIf(lacks(missingProgram('promtool')))(
  'names and codes that clients choose leave the metrics valid and bounded',
  async () => {
    const { pool, server } = await measuredPool(handlers);
    const calls = Array.from({ length: 50 }, (_, count) => [
      pool.refuse(`"}\\\nü${count}`),
      (Reflect.get(pool, `absent${count}`) as () => Promise<unknown>)(),
    ]);
    await Promise.allSettled(calls.flat());
    const values = await valuesOf(server);
    expect(values['call_errors_total method="refuse",code="(other)"']).toBe(19);
    expect(values['call_errors_total method="(unknown)",code="unknown-method"']).toBeGreaterThan(0);
    const input = await metricsOf(server);
    expect(input).not.toContain('absent');
    expect(spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' })).toMatchObject({
      status: 0,
      stderr: '',
    });
  },
);

test('the next server counts a failover, and the session that came with it', async () => {
  const begun = deferred();
  let isFirst = true;
  class Counter {
    count = 0;
    add(): number {
      return ++this.count;
    }
    async *slow(): AsyncGenerator<number> {
      yield 1;
      if (!isFirst) return;
      isFirst = false;
      begun.resolve();
      await deferred().promise;
    }
  }
  const { pool, addServer, removeOldest } = await servedPool(Counter);
  const counter = pool.session();
  await counter.add();
  const items = all(counter.slow());
  await begun.promise;
  const server = await addServer({ probes });
  await removeOldest();
  expect([await items, await counter.add()]).toEqual([[1], 2]);
  expect(await valuesOf(server)).toMatchObject({
    'call_failovers_total method="slow"': 1,
    'call_duration_seconds_count method="slow"': 1,
    'call_wait_seconds_count method="slow"': 0,
    'call_failovers_total method="add"': 0,
    sessions_resumed_total: 1,
  });
});

test('a call that finds no room counts as overloaded, and has no duration', async () => {
  const end = deferred();
  const limits = { maxConcurrentCalls: 1, maxQueuedCalls: 0 };
  const { pool, server } = await measuredPool({ work: () => end.promise }, limits);
  const calls = Promise.allSettled([pool.work(), pool.work()]);
  const refused = async () => (await valuesOf(server))['call_errors_total method="work",code="overloaded"'];
  await until(async () => expect(await refused()).toBeGreaterThan(0));
  expect((await valuesOf(server))['call_duration_seconds_count method="work"']).toBe(0);
  expect((await valuesOf(server))['call_outcomes_total method="work",outcome="refused"']).toBeGreaterThan(0);
  end.resolve();
  await calls;
});

test('a call counts once, when its caller gives up, although its handler goes on', async () => {
  const end = deferred();
  const options = { maxConcurrentCalls: 2 };
  const { pool, server } = await measuredPool({ ...handlers, work: () => end.promise }, options);
  const has = (values: object) => until(async () => expect(await valuesOf(server)).toMatchObject(values));
  const countOf = (outcome: string) => `call_outcomes_total method="work",outcome="${outcome}"`;
  await pool.hello();
  const leaving = new AbortController();
  const calls = Promise.allSettled(
    [1, 2, 3].map(() => pool.work(undefined, { signal: leaving.signal, timeoutMs: 600_000 })),
  );
  await has({ calls_running: 2, calls_queued: 1 });
  leaving.abort();
  await calls;
  await has({ [countOf('cancelled')]: 3, calls_running: 2 });
  end.resolve();
  await has({ [countOf('cancelled')]: 3, [countOf('ok')]: 0, calls_running: 0 });
});

test.each([
  ['a plain call', () => deferred().promise],
  ['a step', (_: unknown, call: Call) => call.step('wait', () => deferred().promise)],
])('%s that hangs counts as a timeout, and the error names the server with its host', async (_, work) => {
  const { pool, server } = await measuredPool({ ...handlers, work }, { labels: { host: 'web-3' } });
  await pool.hello();
  await until(async () => {
    await expect(pool.work(undefined, { ...withNewKey(), timeoutMs: 200 })).rejects.toThrow(
      `server ${idText(server.id)} on web-3`,
    );
    expect((await valuesOf(server))['call_outcomes_total method="work",outcome="timeout"']).toBeGreaterThan(
      0,
    );
  });
});

test.each([
  ['a call', () => deferred().promise],
  [
    'a stream',
    async function* () {
      yield await deferred<string>().promise;
    },
  ],
])('%s that AbortSignal.timeout ends counts as a timeout, and fails with aborted', async (_, work) => {
  const { pool, server } = await measuredPool({ ...handlers, work }, { adaptiveConcurrency: false });
  await pool.hello();
  await until(async () => {
    const call = pool.work(undefined, { signal: AbortSignal.timeout(100) });
    await expect(
      Promise.resolve(call).then((items) => all(items as AsyncIterable<string>)),
    ).rejects.toMatchObject({ code: 'aborted' });
    const values = await valuesOf(server);
    expect(values['call_outcomes_total method="work",outcome="timeout"']).toBeGreaterThan(0);
    expect(values['call_outcomes_total method="work",outcome="cancelled"']).toBe(0);
  });
});

test('a call that is left unfinished twice counts once, and so does its recovery', async () => {
  let attempts = 0;
  const { pool, server } = await measuredPool({
    pay: (_: number, call: Call) => call.step('charge', () => ++attempts > 2 || Promise.reject(new Error())),
  });
  await failureOf(pool.pay(1, { key: 'a' }));
  await failureOf(pool.pay(1, { key: 'a' }));
  await pool.pay(1, { key: 'a' });
  await pool.pay(1, { key: 'b' });
  expect(await valuesOf(server)).toMatchObject({
    'calls_unfinished_total method="pay"': 1,
    'calls_recovered_total method="pay"': 1,
  });
});

test.each([
  ['the AbortError of on()', 0, (signal: AbortSignal) => on(new EventEmitter(), 'never', { signal }).next()],
  ['throwIfAborted', 0, (signal: AbortSignal) => once(signal, 'abort').then(() => signal.throwIfAborted())],
  [
    'an aborted inner call',
    0,
    (signal: AbortSignal) =>
      once(signal, 'abort').then(() => Promise.reject(new CallError('aborted', 'inner'))),
  ],
  ['a bug', 1, (signal: AbortSignal) => once(signal, 'abort').then(() => Promise.reject(new Error('a bug')))],
])(
  'a subscription that ends with %s after its reader has left counts %i errors',
  async (_, errorCount, wait) => {
    const isWaiting = deferred();
    const { pool, server } = await measuredPool({
      async *events(_input: unknown, { signal }: Call) {
        yield 1;
        isWaiting.resolve();
        await wait(signal);
      },
    });
    const events = pool.events()[Symbol.asyncIterator]();
    await events.next();
    await isWaiting.promise;
    await events.return?.();
    await until(async () =>
      expect(await valuesOf(server)).toMatchObject({ 'call_duration_seconds_count method="events"': 1 }),
    );
    const values = await valuesOf(server);
    expect(values).not.toHaveProperty(['call_errors_total method="events",code="aborted"']);
    expect(values).toMatchObject({
      'call_outcomes_total method="events",outcome="cancelled"': 1,
      'call_errors_total method="events",code="failed"': errorCount,
    });
  },
);

test('a server counts the states that it refuses, by reason', async () => {
  class Cart {
    apples = 0;
    add(): number {
      return ++this.apples;
    }
  }
  const { pool, addServer, removeOldest } = await servedPool(Cart, { methods: ['add'] });
  const session = pool.session();
  await session.add();
  const wrong = await addServer({ probes, key: 'cd'.repeat(32) });
  await removeOldest();
  await expect(session.add()).rejects.toMatchObject({ code: 'state-refused' });
  const values = await valuesOf(wrong);
  expect(values['refused_states_total reason="unknown-key"']).toBeGreaterThan(0);
  expect(values).toMatchObject({ 'refused_states_total reason="forged"': 0, sessions_resumed_total: 0 });
});
