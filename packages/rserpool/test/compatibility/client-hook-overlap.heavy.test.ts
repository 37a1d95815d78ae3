import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { until } from '@rserpool/testkit/until';
import { CallError } from '../../src/index.ts';
import type { Call, ClientHook } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, failureOf } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

async function* list(): AsyncGenerator<number> {
  for (const number of [1, 2, 3, 4]) yield await sleep(30, number);
}
class Numbers {
  async *list(): AsyncGenerator<number> {
    yield* list();
  }
}
const twice: ClientHook = (_, next) => Promise.any([next(), next()]);
const retries: ClientHook = (_, next) => next().catch(next);

test.each<[string, ClientHook]>([
  ['hedges', (_, next) => Promise.any([next(), sleep(70).then(next)])],
  ['does not return its try', (_, next) => void next()],
])('a stream is complete if a client hook %s', async (_, around) => {
  const pool = (await servedPool({ list })).newClient({ around });
  expect(await all(pool.list())).toEqual([1, 2, 3, 4]);
});

test('two tries at once give each item once', async () => {
  const session = (await servedPool(Numbers)).newClient({ around: twice }).session();
  const stateless = (await servedPool({ list })).newClient({ around: twice });
  for (const client of [session, stateless]) {
    expect(await all(client.list())).toEqual([1, 2, 3, 4]);
    expect(await all(await Promise.resolve(client.list()))).toEqual([1, 2, 3, 4]);
  }
});

test('leaving an awaited stream closes the handlers of all tries', async () => {
  let open = 0;
  async function* endless(): AsyncGenerator<number> {
    open++;
    try {
      for (;;) yield* list();
    } finally {
      open--;
    }
  }
  const pool = (await servedPool({ endless })).newClient({ around: twice });
  for await (const number of await Promise.resolve(pool.endless())) if (number === 2) break;
  await until(() => open === 0);
  expect(open).toBe(0);
});

test.each(['running', 'complete'])(
  "a hook's value is the last item of a %s stream, with a warning",
  async (state) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const [firstRead, released] = [deferred(), deferred()];
    onTestFinished(() => warn.mockRestore());
    async function* one(): AsyncGenerator<number> {
      yield 1;
      if (state === 'running') await released.promise;
    }
    const around: ClientHook = async (_, next) => {
      await (state === 'running' ? Promise.race([next(), firstRead.promise]) : next());
      return 'end';
    };
    const pool = (await servedPool({ one })).newClient({ around });
    expect(await all(pool.one(), () => firstRead.resolve())).toEqual([1, 'end']);
    released.resolve();
    expect(JSON.stringify(warn.mock.calls)).toContain('becomes its last item');
  },
);

test('a hook that returns nothing ends the loop, and its try neither commits nor rejects', async () => {
  const firstRead = deferred();
  const onRejected = vi.fn();
  class Feed {
    count = 0;
    get(): number {
      return this.count;
    }
    async *read(): AsyncGenerator<number> {
      for (;;) yield await Promise.resolve(++this.count);
    }
  }
  const around: ClientHook = ({ method }, next) =>
    method === 'get' ? next() : Promise.race([next().catch(onRejected), firstRead.promise]);
  const session = (await servedPool(Feed)).newClient({ around }).session();
  expect(await all(session.read(), () => firstRead.resolve())).toEqual([1]);
  // These round trips give the stream time to stall.
  for (let trip = 0; trip < 20; trip++) expect(await session.get()).toBe(0);
  expect(onRejected).not.toHaveBeenCalled();
});

test('steps that need no reader complete after a hook has thrown', async () => {
  const [charging, released, ended] = [deferred(), deferred(), deferred<unknown>()];
  const ship = vi.fn();
  async function* order(_: undefined, { step }: Call): AsyncGenerator<string> {
    yield 'started';
    await step('charge', () => {
      charging.resolve();
      return released.promise;
    });
    await step('ship', ship);
  }
  const around: ClientHook = async (_, next) => {
    ended.resolve(next());
    await charging.promise;
    throw new Error('too slow');
  };
  await expect(all((await servedPool({ order })).newClient({ around }).order())).rejects.toThrow('too slow');
  released.resolve();
  expect(await ended.promise).toBeUndefined();
  expect(ship).toHaveBeenCalledOnce();
});

test("a hook that swallows a stream's error ends the stream, with a warning", async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  async function* broken(): AsyncGenerator<number> {
    yield* list();
    throw new CallError('down', '');
  }
  const pool = (await servedPool({ broken })).newClient({ around: (_, next) => next().catch(() => -1) });
  expect(await all(pool.broken())).toEqual([1, 2, 3, 4, -1]);
  expect(JSON.stringify(warn.mock.calls)).toContain('Rethrow the error');
});

test('a hook that deduplicates streams leaves the second one empty, with a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  let shared: Promise<unknown> | undefined;
  const pool = (await servedPool({ list })).newClient({ around: (_, next) => (shared ??= next()) });
  expect(await Promise.all([all(pool.list()), all(pool.list())])).toEqual([[1, 2, 3, 4], []]);
  expect(JSON.stringify(warn.mock.calls)).toContain('the stream is empty');
});

const put = (parts: AsyncIterable<unknown>): Promise<unknown[]> => all(parts);

test('an upload is complete if a client hook hedges in the middle of it', async () => {
  const begun = deferred();
  async function* parts(): AsyncGenerator<number> {
    begun.resolve();
    yield* list();
  }
  const around: ClientHook = (_, next) => Promise.any([next(), begun.promise.then(next)]);
  expect(await (await servedPool({ put })).newClient({ around }).put(parts())).toEqual([1, 2, 3, 4]);
});

test("the retry of an upload reports the first try's error", async () => {
  const pool = (await servedPool({ put })).newClient({ around: retries });
  const call = pool.put(Readable.from([Buffer.alloc(2_000_000)]));
  await expect(call).rejects.toMatchObject({ code: 'upload-lost', cause: { code: 'invalid-argument' } });
  await expect(call).rejects.toThrow('smaller chunks');
});

test("two tries at once run a method in 'once' one time", async () => {
  let runs = 0;
  const { newClient } = await servedPool({ send: () => ++runs }, { once: ['send'] });
  const pool = newClient({ around: (_, next) => Promise.allSettled([next(), next()]) });
  expect(await pool.send()).toMatchObject([{ value: 1 }, { reason: { code: 'perhaps-done' } }]);
  expect(runs).toBe(1);
});

test('a retry that was never sent is done if the first try completes', async () => {
  const stop = new AbortController();
  class Counter {
    count = 0;
    add(): number {
      stop.abort();
      return ++this.count;
    }
  }
  const counter = (await servedPool(Counter)).newClient({ around: retries }).session();
  expect(await failureOf(counter.add(undefined, { signal: stop.signal }))).toEqual(['aborted', true]);
  expect(await counter.add()).toBe(2);
});

test('closing a client leaves no unhandled rejection of a try that its hook has dropped', async () => {
  const onRejection = vi.fn();
  process.on('unhandledRejection', onRejection);
  onTestFinished(() => void process.off('unhandledRejection', onRejection));
  const pool = (await servedPool({ get: () => 1 })).newClient({ around: (_, next) => void next() });
  await pool.get();
  await pool.close();
  await sleep(0);
  expect(onRejection).not.toHaveBeenCalled();
});

test('a client hook that waits beyond the timeout is logged, and keeps its result', async () => {
  const logged = deferred<string>();
  const pool = (await servedPool({ get: () => 'served' })).newClient({
    timeoutMs: 1,
    log: (_, event) => logged.resolve(event),
    around: () => logged.promise,
  });
  expect(await pool.get()).toBe('client hook is waiting');
  await pool.close();
});
