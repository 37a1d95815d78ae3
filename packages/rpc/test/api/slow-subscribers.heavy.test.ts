// Readers that fall behind a live stream. ../system/small-heap.slow.test.ts has real heaps.
import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter, on } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { CallError, liveStream } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';
import { clients, smallBudget } from '../memory-support.ts';

const itemOf = (index: number): string => String(index).padEnd(20_000);
const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

class Bus extends EventEmitter {
  posts = 0;
  cleanups = 0;
  /** Items that a source without events has been asked for. */
  pulled = 0;

  post(count: number): void {
    for (let at = 0; at < count; at++) this.emit('post', itemOf(this.posts++));
  }
}

class Feed {
  async *events(_: undefined, call: Call<Bus>): AsyncGenerator<string> {
    liveStream(call);
    try {
      for await (const [post] of on(call.context, 'post', { signal: call.signal })) {
        if (post === 'end') return;
        if (post === 'throw') throw new CallError('broken', 'the source is broken');
        yield post as string;
      }
    } finally {
      call.context.cleanups++;
    }
  }
  async *endless(_: undefined, call: Call<Bus>): AsyncGenerator<string> {
    liveStream(call);
    for (;;) yield await Promise.resolve(itemOf(call.context.pulled++));
  }
  async *cursor(_: undefined, call: Call<Bus>): AsyncGenerator<string> {
    liveStream(call);
    for (;;) {
      await setTimeout(1);
      for (let row = 0; row < 10; row++) yield itemOf(call.context.pulled++);
    }
  }
}

const methods = ['events', 'endless', 'cursor'];

/** Reads the numbers of the items, up to this many. */
async function read(stream: AsyncIterator<string>, count = Infinity) {
  const got: number[] = [];
  try {
    for (let next; got.length < count && (next = await stream.next()).done !== true;)
      got.push(Number(next.value));
    return { got };
  } catch (error) {
    return { got, error };
  }
}

describe.each(clients)('with the %s client', (_, clientOf) => {
  /** Takes the first event, whose number is -1, and then stalls. */
  async function stalled(kind: 'object' | 'class') {
    const bus = new Bus();
    const options = { methods, context: bus };
    const feed =
      kind === 'class' ? (await clientOf(Feed, options)).session() : await clientOf(new Feed(), options);
    const stream = feed.events()[Symbol.asyncIterator]();
    const first = stream.next();
    await until(() => bus.listenerCount('post') === 1);
    bus.emit('post', '-1');
    await first;
    return { bus, stream };
  }

  test('a stalled reader gets the events up to some point, and then too-slow', async () => {
    const { budget } = smallBudget(1e9);
    const { bus, stream } = await stalled('object');
    bus.post(300);
    await until(() => {
      bus.post(Math.min(20, Math.ceil(budget.usedBytes / 1e6)));
      return bus.cleanups === 1;
    });
    expect(bus.listenerCount('post')).toBe(0);
    const { got, error } = await read(stream);
    expect(got).toEqual(range(got.length));
    expect(error).toMatchObject({ code: 'too-slow', message: expect.stringContaining('16 MiB') as unknown });
    expect(budget.usedBytes).toBe(0);
  });

  test.each([
    ['end', undefined],
    ['throw', expect.objectContaining({ code: 'broken' })],
    [() => 'a function', expect.objectContaining({ code: 'not-data' })],
  ])(
    'a reader that catches up gets every event, and then the outcome of %s',
    async (last, error: unknown) => {
      const { budget } = smallBudget(1e9);
      const { bus, stream } = await stalled('object');
      bus.post(400);
      bus.emit('post', last);
      await until(() => budget.usedBytes > 0);
      expect(await read(stream)).toEqual({ got: range(400), error });
      await until(() => bus.cleanups === 1 && budget.usedBytes === 0);
    },
  );

  test('a burst beyond the limit reaches a reader that keeps up', async () => {
    const { bus, stream } = await stalled('object');
    bus.post(1_200);
    expect(await read(stream, 1_200)).toEqual({ got: range(1_200) });
  });

  test.each(['endless', 'cursor'] as const)('a source that can pause stays paused: %s', async (method) => {
    const { budget } = smallBudget(1e9);
    const bus = new Bus();
    const feed = await clientOf(new Feed(), { methods, context: bus });
    const stream = feed[method]()[Symbol.asyncIterator]();
    await stream.next();
    await until(() => budget.usedBytes > (method === 'endless' ? 16_777_216 : 250_000));
    expect(bus.pulled).toBeLessThan(method === 'endless' ? 1_200 : 400);
    expect(await read(stream, 1_200)).toEqual({ got: range(1_201).slice(1) });
  });

  test.each(['heap', 'buffers'])(
    "a session's stream ends when it is behind while memory fills: %s",
    async (kind) => {
      const { budget, memory } = smallBudget(1e9);
      const { bus, stream } = await stalled('class');
      bus.post(300);
      await until(() => {
        if (kind === 'heap') memory.level = 'critical';
        else memory.bufferBytes += 1e9;
        return bus.cleanups === 1;
      });
      const { got, error } = await read(stream);
      expect(got).toEqual(range(got.length));
      expect(error).toMatchObject({
        code: 'too-slow',
        message: expect.stringContaining('memory') as unknown,
      });
      expect(budget.rejections.subscriber).toBe(1);
    },
  );
});

test('a source that is read ahead keeps its async context, and may reuse its item', async () => {
  const { budget } = smallBudget(1e9);
  const storage = new AsyncLocalStorage<string>();
  const handlers = {
    async *rows(_: undefined, call: Call) {
      liveStream(call);
      const row = { id: 0, user: '' };
      for (; row.id < 200; row.id++)
        yield Object.assign(row, { user: await Promise.resolve(storage.getStore()) });
    },
  };
  const { pool } = await servedPool(handlers, { around: (_, next) => storage.run('ann', next) });
  const rows = [];
  for await (const row of pool.rows()) if (rows.push(row) === 1) await until(() => budget.usedBytes > 0);
  expect(rows).toEqual(range(200).map((id) => ({ id, user: 'ann' })));
});
