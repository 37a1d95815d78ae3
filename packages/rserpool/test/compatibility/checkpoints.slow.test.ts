import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { all, failureOf } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

const never = new Promise<never>(() => undefined);

class Chat {
  text = '';
  price = 1;
  ended = 0;
  view(): { text: string; ended: number } {
    return { text: this.text, ended: this.ended };
  }
  setPrice(price: number): void {
    this.price = price;
  }
  async *answer(words: number, { received, checkpoint }: Call): AsyncGenerator<string> {
    try {
      await checkpoint();
      for (let at = received; at < words; at++) {
        const word = `${at}:${Math.random()} `;
        this.text += word;
        yield word;
        await checkpoint();
      }
    } finally {
      this.ended++;
    }
  }
  /** Has a checkpoint after every third item. */
  async *sparse(differs: boolean, { received, checkpoint, attempt }: Call): AsyncGenerator<number> {
    for (let at = received; at < 6; at++) {
      this.text += String(at);
      yield differs ? attempt : at;
      if (at % 3 === 2) await checkpoint();
    }
  }
}

test('random items and the state agree after crashes', async () => {
  const { pool, replace } = await servedPool(Chat);
  const chat = pool.session();
  const words = await all(chat.answer(4), (count) => count % 2 === 1 && replace('abort'));
  expect(words.map((word) => word[0])).toEqual(['0', '1', '2', '3']);
  expect(await chat.view()).toEqual({ text: words.join(''), ended: 1 });
});

test('other calls and a token see each checkpoint, and a reader that leaves gets no further one', async () => {
  const { pool } = await servedPool(Chat);
  const chat = pool.session();
  let text = '';
  for await (const word of chat.answer(9)) {
    text += word;
    expect(await chat.view()).toEqual({ text, ended: 0 });
    expect(await pool.session({ from: await chat.save() }).view()).toEqual({ text, ended: 0 });
    if (word.startsWith('1')) break;
  }
  expect(await chat.view()).toEqual({ text, ended: 1 });
});

test('items behind the last checkpoint have to come again alike', async () => {
  const { pool, replace } = await servedPool(Chat);
  const chat = pool.session();
  const crash = (count: number): unknown => count === 5 && replace('abort');
  expect(await all(chat.sparse(false), crash)).toEqual([0, 1, 2, 3, 4, 5]);
  expect(await failureOf(all(chat.sparse(true), crash))).toEqual(['stream-diverged', undefined]);
  expect((await chat.view()).text).toBe('012345012');
});

test('a long call goes on from its checkpoint, and keeps that if it fails', async () => {
  const begun: number[] = [];
  class Job {
    steps = 0;
    async run(_: undefined, { checkpoint, attempt }: Call): Promise<void> {
      for (;;) {
        begun.push(++this.steps);
        if (this.steps === 2 && attempt === 1) await never;
        if (this.steps === 3) throw new CallError('no', 'the third step fails');
        await checkpoint();
      }
    }
    view(): number {
      return this.steps;
    }
  }
  const { pool, replace } = await servedPool(Job);
  const job = pool.session();
  const failure = failureOf(job.run());
  await until(() => begun.length === 2);
  await replace('abort');
  expect([await failure, begun, await job.view()]).toEqual([['no', undefined], [1, 2, 2, 3], 2]);
});

test('in a call that was cancelled, a checkpoint commits and then throws an AbortError', async () => {
  const events: string[] = [];
  class Job {
    steps = 0;
    async run(_: undefined, { checkpoint, signal }: Call): Promise<void> {
      events.push('begun');
      await until(() => signal.aborted);
      this.steps++;
      await checkpoint().catch((error: unknown) => {
        events.push((error as Error).name);
        this.steps++;
        throw error;
      });
    }
    view(): number {
      return this.steps;
    }
  }
  const job = (await servedPool(Job)).pool.session();
  const cancellation = new AbortController();
  const failure = failureOf(job.run(undefined, { signal: cancellation.signal }));
  await until(() => events.length === 1);
  cancellation.abort();
  expect([await failure, events, await job.view()]).toEqual([
    ['aborted', undefined],
    ['begun', 'AbortError'],
    1,
  ]);
});

test('an upload cannot have checkpoints', async () => {
  class Files {
    async put(_: AsyncIterable<string>, { checkpoint }: Call): Promise<void> {
      await checkpoint();
    }
  }
  const files = (await servedPool(Files)).pool.session();
  await expect(files.put(ReadableStream.from(['part']))).rejects.toThrow('an upload cannot have checkpoints');
});

test.each(['client', 'server'] as const)(
  'a hook of the %s that calls `next` again goes on from the checkpoint',
  async (side) => {
    let failures = 0;
    class Flaky extends Chat {
      async *words(_: undefined, call: Call): AsyncGenerator<string> {
        for await (const word of this.answer(4, call)) {
          if (word.startsWith('2') && failures++ === 0) throw new CallError('busy', 'try again');
          yield word;
        }
      }
    }
    const around = (_: unknown, next: () => Promise<unknown>): Promise<unknown> => next().catch(() => next());
    const { newClient } = await servedPool(Flaky, side === 'server' ? { around } : {});
    const chat = newClient(side === 'client' ? { around } : {}).session();
    const words = await all(chat.words());
    expect([words.length, await chat.view()]).toEqual([4, { text: words.join(''), ended: 1 }]);
  },
);

test('items that `mapItems` has changed travel with their checkpoint', async () => {
  const mapItems = (item: unknown): Promise<unknown> => Promise.resolve(`<${String(item)}>`);
  const { pool, replace } = await servedPool(Chat, { mapItems });
  const chat = pool.session();
  const words = await all(chat.answer(3), (count) => count === 2 && replace('abort'));
  expect(words.join('').replaceAll(/[<>]/g, '')).toBe((await chat.view()).text);
  expect(words.map((word) => word.slice(0, 2))).toEqual(['<0', '<1', '<2']);
});

test('a large item and a large state count together', async () => {
  class Large {
    ballast = '';
    async *items(_: undefined, { received, checkpoint }: Call): AsyncGenerator<string> {
      await checkpoint();
      for (let at = received; at < 2; at++) {
        this.ballast = String(Math.random()).padEnd(60_000);
        yield this.ballast.padEnd(270_000);
        await checkpoint();
      }
    }
    view(): string {
      return this.ballast.trim();
    }
  }
  const { pool, replace } = await servedPool(Large);
  const large = pool.session();
  let count = 0;
  for await (const item of large.items()) {
    if (++count === 1) await replace('abort');
    expect(await large.view()).toBe(item.trim());
  }
  expect(count).toBe(2);
});

test('a checkpoint of a state that is too large ends the stream, and the reader has no item beyond the state', async () => {
  class Growing extends Chat {
    async *grow(_: undefined, { checkpoint }: Call): AsyncGenerator<number> {
      await checkpoint();
      for (;;) {
        this.text += 'x'.repeat(30_000);
        yield this.text.length;
        await checkpoint();
      }
    }
  }
  const chat = (await servedPool(Growing)).pool.session();
  expect(await failureOf(all(chat.grow()))).toEqual(['state-too-large', undefined]);
  expect((await chat.view()).text).toHaveLength(60_000);
});

class Meter extends Chat {
  async *appends(_: undefined, { received }: Call): AsyncGenerator<number> {
    for (let at = received; at < 3; at++) {
      this.text += String(at);
      yield await Promise.resolve(at);
    }
  }
  async *appendsAfterYield(_: undefined, { received }: Call): AsyncGenerator<number> {
    for (let at = received; at < 3; at++) {
      yield await Promise.resolve(at);
      this.text += String(at);
    }
  }
  async *overwrites(_: undefined, { received }: Call): AsyncGenerator<number> {
    for (let at = received; at < 3; at++) {
      this.text = String(at);
      yield await Promise.resolve(at);
    }
  }
  async *prices(): AsyncGenerator<number> {
    for (let at = 0; at < 3; at++) {
      this.text += String(this.price);
      yield await Promise.resolve(at);
    }
  }
}

test.each([
  ['appends', 1, '012'],
  ['appends', 2, 'diverges'],
  ['appendsAfterYield', 1, '012'],
  ['appendsAfterYield', 2, 'diverges'],
  ['overwrites', 2, '2'],
  ['overwrites', 3, 'diverges'],
  ['prices', 2, 'diverges'],
] as const)(
  'without checkpoints, the stream %s with a crash at item %i: %s',
  async (method, crashAt, text) => {
    const { pool, replace } = await servedPool(Meter);
    const meter = pool.session();
    const items = all(meter[method](), async (count) => {
      if (count !== crashAt) return;
      await meter.setPrice(7);
      await replace('abort');
    });
    if (text !== 'diverges') expect(await items).toEqual([0, 1, 2]);
    else
      await expect(items).rejects.toMatchObject({
        code: 'stream-diverged',
        message: expect.stringContaining('call.checkpoint()') as unknown,
      });
    expect((await meter.view()).text).toBe(text === 'diverges' ? '' : text);
  },
);
