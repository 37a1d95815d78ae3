// V8's Array.fromAsync calls an iterator's return() until that does not reject, and runs no timer meanwhile.
import { type Call, CallError } from 'rserpool/rpc';
import { describe, expect, test, vi } from 'vitest';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';
import { chatAt, clients, HeldStep, until, verdictOf } from './stop-support.ts';

/** Counts the rejections of `return()`, and ends an endless loop, which would block the test runner. */
function watched(stream: AsyncIterable<unknown>): AsyncIterable<unknown> & { rejections: number } {
  const iterator = stream[Symbol.asyncIterator]();
  const watch = {
    rejections: 0,
    [Symbol.asyncIterator]: () => ({
      next: () => iterator.next(),
      async return(): Promise<IteratorResult<unknown>> {
        await iterator.return?.().catch((thrown: unknown) => {
          if (++watch.rejections < 10) throw thrown;
        });
        return { done: true, value: undefined };
      },
    }),
  };
  return watch;
}

function decline(): never {
  throw new CallError('declined', 'The card was declined.');
}

describe.each(clients)('Array.fromAsync at the %s client', (client) => {
  test.each([
    { step: 'declines', action: decline, verdict: 'declined' },
    { step: 'fails', action: unavailable, verdict: 'unfinished, unfinished' },
  ])('rejects if a step $step', async ({ action, verdict }) => {
    async function* ask(call: Call): AsyncGenerator {
      yield 'paying';
      await call.step('charge', action);
    }
    const stream = watched((await chatAt(client, { ask })).ask());
    expect(await Array.fromAsync(stream).catch(verdictOf)).toBe(verdict);
    expect(stream.rejections).toBeLessThan(2);
  });

  test('rejects if its callback throws, and leaves the call unfinished', async () => {
    const tool = new HeldStep();
    async function* ask(call: Call): AsyncGenerator {
      const used = call.step('tool', tool.run);
      await tool.started();
      yield 'using a tool';
      yield await used;
    }
    const chat = await chatAt(client, { ask });
    const stream = watched(chat.ask());
    await expect(Array.fromAsync(stream, decline)).rejects.toThrow();
    expect([stream.rejections, await chat.note('a').catch(verdictOf)]).toEqual([1, 'unfinished']);
    tool.end();
  });
});

test('a discarded run unwinds from Array.fromAsync of call.stream', async () => {
  const release = vi.fn();
  async function* words(): AsyncGenerator {
    yield 'first';
    await unavailable();
  }
  const { order, logged } = await servedOrder((call) =>
    Array.fromAsync(call.stream('answer', words)).finally(release),
  );
  expect((await errorOf(order.run())).code).toBe('unfinished');
  await until(() => release.mock.calls.length + logged('run does not unwind').length > 0);
  expect([release.mock.calls.length, logged('run does not unwind')]).toEqual([1, []]);
});
