import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Call } from '../../src/index.ts';
import { all, failureOf, servedPool } from '../calls-world.ts';

function chatOf(...answers: string[]) {
  return class Chat {
    history: string[] = [];
    title = '';
    async *ask(_: undefined, call: Call): AsyncGenerator<string> {
      const { history } = this;
      const words = (answers[call.attempt - 1] ?? '').split(' ');
      for (const word of words) yield await turn(word);
      history.push('asked');
    }
    say(text: string): string[] {
      this.history.push(text);
      return [this.title, ...this.history];
    }
    name(title: string): void {
      this.title = title;
    }
  };
}

test.each([
  ['the same items', 'a b c', ['a', 'b', 'c']],
  ['other items', 'x b c', 'stream-diverged'],
  ['fewer items', 'a', 'stream-diverged'],
])('a stream runs again and yields %s', async (_, second, expected) => {
  const { pool, replace } = await servedPool(chatOf('a b c', second));
  const chat = pool.session();
  const words = all(chat.ask(), (count) => count === 2 && replace('abort'));
  const hasFailed = typeof expected === 'string';
  expect(hasFailed ? (await failureOf(words))[0] : await words).toEqual(expected);
  expect(await chat.say('end')).toEqual(hasFailed ? ['', 'end'] : ['', 'asked', 'end']);
});

test('a stream and a call may change different fields, but not the same', async () => {
  const chat = (await servedPool(chatOf('a'))).pool.session();
  await all(chat.ask(), () => chat.name('title'));
  expect(await failureOf(all(chat.ask(), () => chat.say('said')))).toEqual(['state-conflict', false]);
  expect(await chat.say('end')).toEqual(['title', 'asked', 'said', 'end']);
});

test('a server that drains lets a stream end, and serves the calls of its reader', async () => {
  const { pool, addServer, replace } = await servedPool(chatOf('a b c', 'x y z'));
  const chat = pool.session();
  let drained;
  const words = await all(chat.ask(), async (count) => {
    if (count === 1) drained = replace('drain');
    await addServer();
    await chat.name('title');
  });
  await Promise.resolve(drained);
  expect(words).toEqual(['a', 'b', 'c']);
});

test('streams take no room from calls, and have a limit of their own', async () => {
  const feed = {
    ping: () => 'pong',
    async *follow() {
      yield 1;
      await new Promise(() => undefined);
    },
  };
  const { pool } = await servedPool(feed, { maxConcurrentCalls: 1, maxStreams: 3 });
  for (let count = 0; count < 3; count++) await pool.follow()[Symbol.asyncIterator]().next();
  expect(await failureOf(all(pool.follow()))).toEqual(['overloaded', false]);
  expect(await pool.ping()).toBe('pong');
});

test('a handler can return the stream of another service', async () => {
  const numbers = Array.from({ length: 100 }, (_, index) => index);
  const inner = (await servedPool({ list: () => Readable.from(numbers) })).pool;
  const { pool } = await servedPool({
    list: (_: undefined, { signal }: Call) => inner.list(undefined, { signal }),
  });
  expect(await all(pool.list())).toEqual(numbers);
});

class Files {
  texts = new Map<string, string>();
  async put({ name, data }: { name: string; data: AsyncIterable<Buffer> }): Promise<Map<string, string>> {
    this.texts.set(name, '');
    for await (const part of data)
      this.texts.set(name, `${this.texts.get(name)}${part.toString('utf8', 0, 1)}`);
    return this.texts;
  }
}

test('an upload survives its server, and one whose source fails changes nothing', async () => {
  const { pool, replace } = await servedPool(Files);
  const files = pool.session();
  const alphabet = 'abcdefghijklmnopqrstuvwxyz';
  const letters = async function* (midway: () => Promise<void>): AsyncGenerator<Buffer> {
    const reused = Buffer.alloc(1);
    for (const letter of alphabet) {
      if (letter === 'p') await midway();
      yield reused.fill(letter);
    }
  };
  for (const source of [
    () => letters(() => Promise.reject(new Error('disk'))),
    () => createReadStream('no such file'),
  ])
    expect(await failureOf(files.put({ name: 'broken', data: source() }))).toEqual(['aborted', false]);
  expect(await files.put({ name: 'whole', data: letters(() => replace('abort')) })).toEqual(
    new Map([['whole', alphabet]]),
  );
});

test('an upload that is too large to be sent again fails with its server', async () => {
  const { pool, replace } = await servedPool(Files);
  const data = async function* (): AsyncGenerator<Buffer> {
    for (let count = 0; count < 17; count++) yield Buffer.alloc(1_000_000);
    await replace('abort');
  };
  expect(await failureOf(pool.session().put({ name: 'large', data: data() }))).toEqual([
    'upload-lost',
    undefined,
  ]);
});

test('a stream that times out commits nothing', async () => {
  class Meter {
    count = 0;
    async *run(): AsyncGenerator<number> {
      for (;;) yield await turn(++this.count);
    }
    view(): number {
      return this.count;
    }
  }
  const meter = (await servedPool(Meter)).pool.session();
  await meter.view();
  const [code] = await failureOf(all(meter.run(undefined, { timeoutMs: 50 })));
  expect([code, await meter.view()]).toEqual(['timeout', 0]);
});
