// The browser client behind load balancers, rate limits and time limits.
import { setTimeout as sleep } from 'node:timers/promises';
import { type PageOptions, unfinished } from 'rserpool/rpc/browser';
import { type Call, handler } from 'rserpool/rpc/handler';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { deferred } from '../../../pool/src/waiting.ts';
import { appOf, failureOf, itemsOf, key, type Send, World } from '../web-app.ts';
import { withNewKey } from '../calls-world.ts';

const service = {
  async run({ steps, resultLength = 0 }: { steps: number; resultLength?: number }, call: Call<World>) {
    for (let at = 0; at < steps; at++)
      await call.step(`step ${at}`, (own) => (call.context.act(own.key, at), 'x'.repeat(resultLength)));
    return call.attempt;
  },
  /** Its first step ends only when the last one has run. */
  async overlap(_: undefined, { step, context }: Call<World>) {
    const released = deferred();
    const slow = step('slow', (own) => (context.act(own.key, 'slow'), released.promise));
    await step('quick', () => 1);
    await step('release', () => released.resolve());
    await slow;
  },
};
/** In a page, the key of a stateless call needs an owner. */
const owner = (): string => 'ada';
const resending = { maxResendBytes: 100_000 };

const siteOf = (instances: number, more = {}) =>
  appOf<typeof service>(instances, { methods: ['run', 'overlap'], owner, ...more }, service);

/** Its pages resend a call to any instance, instead of searching for the one that runs it. */
function resendingSiteOf(instances: number, more = {}) {
  const site = siteOf(instances, more);
  return { ...site, open: (options?: PageOptions) => site.open({ ...resending, ...options }) };
}

describe('behind a load balancer, with maxResendBytes', () => {
  test.each([1, 2, 8, 40, Infinity])(
    'with %d instances, ten steps take at most twelve requests',
    async (instances) => {
      const log = vi.fn();
      const { open, send, world } = resendingSiteOf(instances, { log, maxConcurrentCalls: 12 });
      const fetch = vi.fn(send);
      await open({ fetch }).run({ steps: 10 }, withNewKey());
      expect([fetch.mock.calls.length, world.acts]).toEqual([instances === 1 ? 11 : 12, 10]);
      expect(log.mock.calls.filter(([level]) => level === 'warn')).toEqual([]);
    },
  );

  test.each([1, 2, 3])(
    'with maxConcurrentCalls: %d, a call leaves no superseded run behind',
    async (maxConcurrentCalls) => {
      const { open, world } = resendingSiteOf(3, { maxConcurrentCalls, maxQueuedCalls: 0 });
      const runs = await open().run({ steps: 5 }, withNewKey());
      expect([runs, world.acts]).toEqual([1, 5]);
    },
  );

  test("an owner's call is resent although its cookies change, and the hook runs at each instance", async () => {
    let requests = 0;
    const around = vi.fn((_: Call, next: () => Promise<unknown>) => next());
    const { open, world } = resendingSiteOf(4, { around });
    const pool = open({ headers: () => ({ cookie: `sid=1; seen=${++requests}` }) });
    await pool.run({ steps: 3 }, withNewKey());
    expect([around.mock.calls.length, world.acts, world.effects]).toEqual([4, 3, [0, 1, 2]]);
  });

  test('a first search outlasts a lockstep with another client', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const [home, other] = [resendingSiteOf(1, { maxConcurrentCalls: 1 }), resendingSiteOf(1)];
    let requests = 0;
    let isInLockstep = true;
    // Each lookup misses at once, until the client waits for a timer.
    const fetch: Send = async (to, init) => {
      if (++requests === 1 || !isInLockstep) return home.send(to, init);
      const response = await other.send(to, init);
      const text = await response.text();
      if (requests === 9) setTimeout(() => (isInLockstep = false));
      return new Response(text, response);
    };
    expect([await home.open({ fetch }).run({ steps: 1 }, withNewKey()), home.world.acts, requests]).toEqual([
      1, 1, 10,
    ]);
  });

  test("`overloaded` names the browser's connection limit as a possible cause", async () => {
    const pool = resendingSiteOf(1, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
    const [paused, released] = [deferred(), deferred()];
    let requests = 0;
    const fetch: Send = async (...request) => {
      if (++requests === 2) {
        paused.resolve();
        await released.promise;
      }
      return pool.send(...request);
    };
    const first = pool.open({ fetch }).run({ steps: 1 }, withNewKey());
    await paused.promise;
    await expect(pool.open().run({ steps: 1 }, withNewKey())).rejects.toThrow(/overloaded.* use HTTP\/2/);
    released.resolve();
    await first;
  });

  test('superseded runs leave room for later calls', async () => {
    const { open, world } = resendingSiteOf(3, { maxConcurrentCalls: 4, maxQueuedCalls: 0 });
    for (let user = 0; user < 20; user++) await open().run({ steps: 5 }, withNewKey());
    expect(world.acts).toBe(100);
  });

  test('a call that moves unexpectedly is logged as unfinished and as recovered, and later ones are not', async () => {
    const events: string[] = [];
    const log = (level: string, event: string) => {
      if (level === 'warn') events.push(event);
    };
    const [first, second] = [0, 1].map(() =>
      handler(service, { pool: 'app', key, methods: ['run'], context: new World(), owner, log }),
    );
    for (const [home, other] of [
      [first, second],
      [second, first],
    ]) {
      let requests = 0;
      const fetch: Send = (...request) =>
        (++requests === 3 ? other : home)?.(new Request(...request)) ?? expect.unreachable();
      await resendingSiteOf(1).open({ fetch }).run({ steps: 3 }, withNewKey());
      expect(events).toEqual(['call unfinished', 'call recovered']);
    }
  });

  // Each request goes to the next letter: a frozen or a healthy instance.
  test.each(['FHHHHHHF', 'FHHHHFF', 'FHHH', 'FHHHFFFF'])(
    'a lone caller gets past the frozen instances of the rotation %s',
    async (rotation) => {
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
      onTestFinished(() => void vi.useRealTimers());
      const { open, send } = resendingSiteOf(1);
      let requests = 0;
      let frozenCalls = 0;
      const reached = deferred();
      const fetch: Send = (to, init) => {
        const isCall = 'id' in JSON.parse(init.body as string);
        if (rotation[requests++ % rotation.length] === 'F') {
          if (isCall && ++frozenCalls === 200) reached.resolve();
          return new Promise(() => undefined);
        }
        if (isCall) reached.resolve();
        return send(to, init);
      };
      const result = open({ fetch, silenceTimeoutMs: 5_000 }).run({ steps: 0 }, withNewKey());
      result.catch(() => undefined);
      while ((await Promise.race([reached.promise, Promise.resolve('pending')])) === 'pending')
        await vi.advanceTimersByTimeAsync(100);
      expect(frozenCalls).toBeLessThan(200);
      await expect(result).resolves.toBeGreaterThan(0);
    },
  );

  test('a step starts beside a running one, which is not restarted', async () => {
    const { open, world } = resendingSiteOf(8);
    await open().overlap(undefined, withNewKey());
    expect(world.acts).toBe(1);
  });

  test.each([
    ['a `once` method', { once: ['run'] }, {}],
    ['`maxResendBytes: 0`', {}, { maxResendBytes: 0 }],
  ])('%s keeps a call on its instance', async (_, ofHandler, ofClient) => {
    expect(await resendingSiteOf(4, ofHandler).open(ofClient).run({ steps: 3 }, withNewKey())).toBe(1);
  });

  test.each([
    ['uses its signal', (call: Call) => sleep(0, undefined, { signal: call.signal })],
    ['waits outside of steps', () => sleep(600)],
  ])('a handler that %s is not replayed from then on', async (_, act) => {
    let acts = 0;
    const poller = {
      async poll(_: undefined, call: Call) {
        await call.step('first', () => 1);
        acts++;
        await act(call);
        for (const name of ['second', 'third']) await call.step(name, () => 1);
      },
    };
    await appOf<typeof poller>(4, { methods: ['poll'], owner }, poller)
      .open(resending)
      .poll(undefined, withNewKey());
    expect(acts).toBe(1);
  });

  test.each([403, 413])("a call goes on if a firewall's %d rejects its journal", async (status) => {
    const { open, send, world } = resendingSiteOf(4);
    let rejections = 0;
    const fetch: Send = async (to, init) =>
      (init.body as string).length > 8_192 ? (rejections++, new Response('', { status })) : send(to, init);
    await open({ fetch }).run({ steps: 5, resultLength: 4_000 }, withNewKey());
    expect([world.acts, rejections]).toEqual([5, 1]);
  });

  test('a journal that has grown large is not uploaded', async () => {
    const { open, send, world } = resendingSiteOf(4);
    const fetch = vi.fn(send);
    await open({ fetch }).run({ steps: 3, resultLength: 200_000 }, withNewKey());
    expect(Math.max(...fetch.mock.calls.map(([, { body }]) => (body as string).length))).toBeLessThan(2_000);
    expect(world.acts).toBe(3);
  });
});

describe.each([1, 8])('on a platform with %d instances', (instances) => {
  test.each([408, 429, 500])('a %d at any request after the first costs no step', async (status) => {
    for (const rejectedAt of [2, 3, 4]) {
      const { open, send, world } = siteOf(instances);
      let requests = 0;
      const fetch: Send = async (...request) =>
        ++requests === rejectedAt ? new Response('', { status }) : send(...request);
      await open({ fetch }).run({ steps: 3 }, withNewKey());
      expect([world.effects, world.acts]).toEqual([[0, 1, 2], 3]);
    }
  });

  test('a step that is cut off five times fails, and can be resumed', async () => {
    let starts = 0;
    let request = new AbortController();
    class Agent {
      async *answer(_: undefined, { step }: Call) {
        yield await step('tool', async () => {
          if (++starts > 5) return 'found';
          for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate); // until the first frames have arrived
          request.abort();
          return new Promise<string>(() => undefined);
        });
      }
    }
    const { open, send } = appOf<typeof Agent>(instances, { methods: ['answer'] }, Agent);
    const agent = open({
      fetch: (to, init) => send(to, { ...init, signal: (request = new AbortController()).signal }),
    }).session();
    expect([await failureOf(itemsOf(agent.answer())), starts]).toEqual([
      { code: 'unfinished', unfinished: true },
      5,
    ]);
    expect(await itemsOf((await unfinished(agent))?.resume() ?? expect.unreachable())).toEqual(['found']);
  });
});

describe('a resumed call', () => {
  async function resumeAgainst(response: () => Response) {
    const { open, storage, world } = appOf(1);
    world.isDown = true;
    await failureOf(open().session({ storage }).checkOut('good'));
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const timesMs: number[] = [];
    const fetch = () => (timesMs.push(performance.now()), Promise.resolve(response()));
    const failure = failureOf(open({ fetch, timeoutMs: 10_000 }).session({ storage }).checkOut('good'));
    // Running all timers would never end, since the fake clock also captures the periodic timers of handlers in this process.
    const pending = Symbol('pending');
    while ((await Promise.race([failure, Promise.resolve(pending)])) === pending)
      await vi.advanceTimersByTimeAsync(100);
    return { failure: await failure, timesMs };
  }

  test('waits for Retry-After beyond its default timeout, but not for ever', async () => {
    const { failure, timesMs } = await resumeAgainst(
      () => new Response(null, { status: 429, headers: { 'retry-after': '30' } }),
    );
    expect(failure).toEqual({ code: 'http-429', unfinished: true });
    expect(timesMs.map((ms) => Math.floor(ms / 1_000))).toEqual([0, 30, 60]);
  });

  test.each([
    ['http-401', 401, false],
    ['http-401', 401, true],
    ['redirected', 200, true],
    ['redirected', 405, true],
  ])('fails at once with %s after status %d (redirected: %s)', async (code, status, value) => {
    const { failure, timesMs } = await resumeAgainst(() =>
      Object.defineProperty(new Response(null, { status }), 'redirected', { value }),
    );
    expect([failure, timesMs.length]).toEqual([{ code, unfinished: true }, 1]);
  });
});

test('a call without a journal fails at its first 429', async () => {
  const fetch = vi.fn(() => Promise.resolve(new Response(null, { status: 429 })));
  expect(await failureOf(siteOf(1).open({ fetch }).run({ steps: 1 }, withNewKey()))).toEqual({
    code: 'http-429',
    done: false,
  });
  expect(fetch).toHaveBeenCalledOnce();
});
