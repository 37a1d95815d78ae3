// Servers with a real, small heap survive more states, journals and stalled subscribers than fit into it.
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { startRegistrar } from '../../../pool/test/world.ts';
import { connect as connectBrowser } from '../../src/browser.ts';
import { connect, silent } from '../../src/index.ts';
import { all } from '../calls-world.ts';
import { TestProcess } from '../process.ts';

interface Carts {
  session(): Carts;
  close(): Promise<void>;
  fill(shape: string): Promise<void>;
  touch(): Promise<number>;
  watch(): AsyncIterable<string>;
  load(): Promise<void>;
  events(input: object): AsyncIterable<unknown>;
  listeners(): Promise<number>;
}

const patient = { timeoutMs: 120_000, silenceTimeoutMs: 120_000 };
const times = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);

/** @returns undefined if the server has refused it */
async function unlessOverloaded<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    expect(error).toMatchObject({ code: 'overloaded' });
    return undefined;
  }
}

describe.each(['serve', 'handler'])('%s', (entry) => {
  async function start(heapMb: number, feed = false): Promise<Carts> {
    const http = entry === 'handler';
    const transport = 'tcp';
    const registrars = [(await startRegistrar({ transport, timers: {} })).asapAddress];
    vi.stubEnv('NODE_OPTIONS', `--max-old-space-size=${heapMb}`);
    const server = new TestProcess('memory-server', { http, feed, transport, registrars });
    vi.unstubAllEnvs();
    const { port } = await server.report();
    const client = (http
      ? connectBrowser(`http://127.0.0.1:${String(port)}/carts`, patient)
      : connect('carts', { transport, registrars, log: silent, ...patient })) as unknown as Carts;
    // Open calls would wait for the next server.
    void server.ended.then(() => client.close());
    onTestFinished(() => client.close());
    return client;
  }

  // With large tokens, a handler's budget for HTTP requests can be full first. Browsers then retry, and get no error.
  test.each(entry === 'serve' ? ['text', 'rows', 'empty objects', 'dictionary'] : ['empty objects'])(
    'refuses new sessions when states of %s fill the heap, and the present ones keep working',
    async (shape) => {
      const carts = await start(256);
      const open = async (): Promise<Carts> => {
        const cart = carts.session();
        await cart.fill(shape);
        await cart.watch()[Symbol.asyncIterator]().next();
        return cart;
      };
      const present: Carts[] = [];
      for (let refused = 0; refused < 20;)
        for (const cart of await Promise.all(times(5, () => unlessOverloaded(open()))))
          if (cart === undefined) refused++;
          else present.push(cart);
      expect(present.length).toBeGreaterThan(entry === 'serve' ? 80 : 20);
      for (const cart of present) expect(await cart.touch()).toBe(1);
    },
  );

  test('serves idle sessions whose states exceed the heap', async () => {
    const carts = await start(128);
    const sessions = times(200, () => carts.session());
    for (const cart of sessions) await cart.fill('empty objects');
    for (const cart of sessions) expect(await cart.touch()).toBe(1);
  });

  test('stops calls whose journals exceed the heap together', async () => {
    const carts = await start(128);
    await Promise.all(times(12, () => unlessOverloaded(carts.session().load())));
    await carts.session().load();
  });

  test.each([
    { subscribers: 1, feed: true, input: {} },
    { subscribers: entry === 'serve' ? 100 : 20, feed: true, input: {} },
    { subscribers: 10, feed: true, input: { of: 'large' } },
    { subscribers: 1, feed: true, input: { awaits: true } },
    { subscribers: 20, feed: false, input: {} },
    { subscribers: 1, feed: false, input: { of: 'bytes' } },
  ])('ends stalled subscribers: %j', async ({ subscribers, feed, input }) => {
    const carts = await start(96, feed);
    const client = (): Carts => (feed ? carts : carts.session());
    const streams = times(subscribers, () => client().events(input)[Symbol.asyncIterator]());
    await Promise.all(streams.map((stream) => stream.next()));
    await until(async () => (await unlessOverloaded(client().listeners())) === 0);
    for (const stream of streams) {
      const error = await all({ [Symbol.asyncIterator]: () => stream }).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: 'too-slow' });
    }
  });
});
