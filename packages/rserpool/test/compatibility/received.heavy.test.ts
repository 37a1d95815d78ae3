import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { connect, serve } from '../../src/index.ts';
import type { Call } from '../../src/index.ts';
import { all, startPool } from '../calls-world.ts';
import { servedPool } from './deprecated-world.ts';

test('a stream that runs again at a new version does not make a field of its setter', async () => {
  class Before {
    last = -1;
    async *count(_: undefined, { received }: Call): AsyncGenerator<number> {
      for (let item = received; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return [this.last];
    }
  }
  class After {
    seen: number[] = [];
    get last(): number {
      return this.seen.at(-1) ?? -1;
    }
    set last(item: number) {
      this.seen = [item];
    }
    async *count(_: undefined, { received }: Call): AsyncGenerator<number> {
      for (let item = received; item < 3; item++) yield await Promise.resolve((this.last = item));
    }
    view(): number[] {
      return this.seen;
    }
  }
  const { pool, replace } = await startPool(
    (network, version: object = Before) => serve('Pool', version, network),
    (network) => connect<typeof Before>('Pool', network),
  );
  const counter = pool.session();
  expect(await all(counter.count(), (count) => count === 2 && replace('abort', After))).toEqual([0, 1, 2]);
  expect(await counter.view()).toEqual([2]);
});

test('a stream runs again and yields what follows call.received', async () => {
  class Chat {
    history: string[] = [];

    async *ask(_: undefined, call: Call): AsyncGenerator<string> {
      const { history } = this;
      const words = call.attempt === 1 ? ['a', 'b', 'c'] : ['x', 'y', 'z'];
      for (const word of words.slice(call.received)) yield await turn(word);
      history.push('asked');
    }
    say(text: string): string[] {
      this.history.push(text);
      return this.history;
    }
  }
  const { pool, replace } = await servedPool(Chat);
  const chat = pool.session();
  expect(await all(chat.ask(), (count) => count === 2 && replace('abort'))).toEqual(['a', 'b', 'z']);
  expect(await chat.say('end')).toEqual(['asked', 'end']);
});
