// Subscriptions through a failover, with the Node client and the browser client. test/faults/browser/subscriptions.slow.test.ts uses processes and Chromium.
import { EventEmitter, on } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/browser.ts';
import { handler } from '../../src/handler.ts';
import { liveStream, silent } from '../../src/index.ts';
import type { Call, ServeOptions } from '../../src/index.ts';
import { key, servedPool } from '../calls-world.ts';

class Bus extends EventEmitter {
  subscriptions = 0;
  #posts = 0;

  async *events({ signal }: Call<Bus>): AsyncGenerator<number> {
    this.subscriptions++;
    for await (const [post] of on(this, 'post', { signal })) yield post as number;
  }

  post(count: number): void {
    for (let at = 0; at < count; at++) this.emit('post', this.#posts++);
  }
}

class Feed {
  offset = 0;

  shift(offset: number): void {
    this.offset = offset;
  }
  async *live(_: undefined, call: Call<Bus>): AsyncGenerator<number> {
    liveStream(call);
    for await (const post of call.context.events(call)) yield post + this.offset;
  }
  async *undeclared(_: undefined, call: Call<Bus>): AsyncGenerator<number> {
    yield* call.context.events(call);
  }
  async *afterStep(_: undefined, call: Call<Bus>): AsyncGenerator<number> {
    await call.step('log in', () => true);
    yield* call.context.events(call);
  }
}

type Streams = Record<'live' | 'undeclared' | 'afterStep', () => AsyncIterable<number>>;
type Client = Streams & { shift(offset: number): Promise<void>; session(): Client };
type Options = Pick<ServeOptions<object, unknown>, 'mapItems' | 'context' | 'methods'>;
interface Site {
  readonly client: Client;
  failOver(): unknown;
}

async function nodeSite(service: object, options: Options): Promise<Site> {
  const { pool, deploy } = await servedPool(service, options);
  return { client: pool as unknown as Client, failOver: () => deploy(service) };
}

function browserSite(service: object, options: Options): Site {
  const newInstance = () => ({
    route: handler<object>(service, { pool: 'feed', key, log: silent, ...options }),
    life: new AbortController(),
  });
  let instance = newInstance();
  const client = connect('http://localhost/feed', {
    silenceTimeoutMs: 60_000,
    async fetch(url, init) {
      const { route, life } = instance;
      const response = await route(new Request(url, init));
      return new Response(
        response.body?.pipeThrough(new TransformStream(), { signal: life.signal }),
        response,
      );
    },
  });
  onTestFinished(() => client.close());
  const failOver = (): void => {
    instance.life.abort(new TypeError('terminated'));
    instance = newInstance();
  };
  return { client: client as unknown as Client, failOver };
}

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

describe.each([
  ['Node', nodeSite],
  ['browser', browserSite],
])('the %s client', (name, siteOf) => {
  async function subscribe(kind: string, method: keyof Streams, more: Partial<Options> = {}) {
    const bus = new Bus();
    const options = { methods: [method, 'shift'], context: bus, ...more };
    const site = await siteOf(kind === 'class' ? Feed : new Feed(), options);
    const feed = kind === 'class' ? site.client.session() : site.client;
    const got: number[] = [];
    const failure = (async () => {
      for await (const post of feed[method]()) got.push(post);
    })().catch((error: unknown) => error);
    await until(() => bus.subscriptions > 0);
    const deliver = async (posts: number, items = posts): Promise<void> => {
      const expected = got.length + items;
      bus.post(posts);
      await until(() => got.length >= expected);
    };
    const failOver = async (): Promise<void> => {
      const before = bus.subscriptions;
      await site.failOver();
      await until(() => bus.subscriptions > before);
    };
    return { bus, feed, got, failure, deliver, failOver };
  }

  test.each(['object', 'class'])(
    'continues the live stream of a served %s after any number of items',
    async (kind) => {
      const { got, deliver, failOver } = await subscribe(kind, 'live');
      for (const posts of [0, 1, 1, 200]) {
        await deliver(posts);
        await failOver();
      }
      await deliver(1);
      expect(got).toEqual(range(203));
    },
  );

  test.each([
    ['object', 'undeclared'],
    ['class', 'undeclared'],
    ['class', 'afterStep'],
  ] as const)('fails at the first new event without liveStream: %s, %s', async (kind, method) => {
    const { bus, got, failure, deliver, failOver } = await subscribe(kind, method);
    await deliver(100);
    await failOver();
    bus.post(1);
    expect(await failure).toMatchObject({ code: 'stream-diverged' });
    expect(String(await failure)).toContain("'liveStream(call)'");
    expect(got).toEqual(range(100));
  });

  test('gets the live items that mapItems keeps', async () => {
    const mapItems = (post: unknown): unknown => (Number(post) % 2 === 1 ? post : undefined);
    const { got, deliver, failOver } = await subscribe('object', 'live', { mapItems });
    await deliver(4, 2);
    await failOver();
    await deliver(4, 2);
    expect(got).toEqual([1, 3, 5, 7]);
  });

  if (name === 'Node')
    test('may change the state that a live stream reads', async () => {
      const { feed, got, deliver, failOver } = await subscribe('class', 'live');
      await deliver(2);
      await feed.shift(10);
      await deliver(1);
      await failOver();
      await deliver(1);
      expect(got).toEqual([0, 1, 12, 13]);
    });
});

class Misuse {
  count = 0;

  async *late(_: undefined, call: Call) {
    yield await Promise.resolve('snapshot');
    liveStream(call);
  }
  async *changing(_: undefined, call: Call) {
    liveStream(call);
    yield await Promise.resolve(this.count++);
  }
  async *beforeStep(_: undefined, call: Call) {
    liveStream(call);
    yield await call.step('pay', () => 1);
  }
  async *afterStep(_: undefined, call: Call) {
    await call.step('pay', () => 1);
    liveStream(call);
    yield 1;
  }
  async *withoutCall(input: undefined) {
    liveStream(input as never);
    yield await Promise.resolve(1);
  }
}

test.each([
  ['late', "before its first 'yield'"],
  ['changing', "a stream that calls 'liveStream' cannot change the session state"],
  ['beforeStep', "steps cannot be used in a call with 'liveStream'"],
  ['afterStep', "steps cannot be used in a call with 'liveStream'"],
  ['withoutCall', "expected the handler's second parameter"],
] as const)('a wrong use fails in the first run: %s', async (method, text) => {
  const { pool } = await servedPool(Misuse);
  const read = async (): Promise<void> => {
    for await (const item of pool.session()[method]()) expect(item).toBe('snapshot');
  };
  await expect(read()).rejects.toThrow(text);
});

test.each([
  ['survives a crash', 1, 'event'],
  ['gives up at its limit, although it begins with a snapshot at each server', 2, 'gave-up'],
])('a subscription without events %s', async (_, crashes, expected) => {
  const bus = new Bus();
  const service = {
    async *alerts(_input: undefined, call: Call<Bus>): AsyncGenerator {
      liveStream(call);
      const events = on(bus, 'alert', { signal: call.signal });
      yield 'snapshot';
      bus.subscriptions++;
      yield* events;
    },
  };
  const { pool, deploy } = await servedPool(service, { context: bus });
  const got: unknown[] = [];
  const outcome = (async () => {
    for await (const item of pool.alerts(undefined, { maxDeliveryAttempts: 2 })) {
      if (item !== 'snapshot') return 'event';
      got.push(item);
    }
    return 'ended';
  })().catch((error: unknown) => (error as { code: string }).code);
  const untilRun = (run: number): Promise<unknown> =>
    until(() => bus.subscriptions === run && got.length === run);
  let run = 1;
  for (; run <= crashes; run++) {
    await untilRun(run);
    await deploy(service);
  }
  if (expected === 'event') await untilRun(run);
  bus.emit('alert');
  expect(await outcome).toBe(expected);
});

test('a browser gets the checksums of prefixes once for each doubling, and not with each item', async () => {
  const service = {
    async *count(): AsyncGenerator<number> {
      for (const number of range(1_000)) yield await Promise.resolve(number);
    },
  };
  const route = handler(service, { pool: 'feed', key, log: silent, methods: ['count'] });
  let loaded = '';
  const client = connect<typeof service>('http://localhost/feed', {
    silenceTimeoutMs: 60_000,
    async fetch(url, init) {
      const response = await route(new Request(url, init));
      loaded += await response.clone().text();
      return response;
    },
  });
  onTestFinished(() => client.close());
  const got: number[] = [];
  for await (const number of client.count()) got.push(number);
  expect(got).toEqual(range(1_000));
  expect(loaded.match(/prefixes/g)).toHaveLength(10);
});
