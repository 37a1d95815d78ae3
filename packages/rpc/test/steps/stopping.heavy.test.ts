import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '@rserpool/pool/internal';
import { abandon, type Call, uninterrupted } from 'rserpool/rpc';
import { abandon as abandonAtPage, type NamedSession, unfinished } from 'rserpool/rpc/browser';
import { describe, expect, test, vi } from 'vitest';
import { servedPool } from '../calls-world.ts';
import { appOf } from '../web-app.ts';
import {
  HeldStep,
  chatAt,
  chatClassOf,
  chatMethods,
  clients,
  readAll,
  until,
  verdictOf,
} from './stop-support.ts';
import type { Chat, State } from './stop-support.ts';

/** An agent that waits for an approval, and then refunds. */
function refunder() {
  const approval = new HeldStep();
  const [refund, bill] = [vi.fn(), vi.fn()];
  async function* ask(call: Call, state: State): AsyncGenerator {
    try {
      yield await call.step('plan', () => 'waiting');
      await call.step('approval', approval.run);
      await call.step('refund', refund);
      state.notes.push('refunded');
      yield 'refunded';
    } finally {
      await call.step('bill', bill);
    }
  }
  const counts = (): number[] => [approval.attempts.length, refund.mock.calls.length, bill.mock.calls.length];
  return { ask, approval, counts };
}

async function stopDuring(chat: Chat, step: HeldStep): Promise<unknown[]> {
  const stop = new AbortController();
  const reading = readAll(chat.ask(undefined, { signal: stop.signal }));
  await step.started();
  stop.abort();
  return reading;
}

describe.each(clients)('Stop at the %s client', (client) => {
  test('interrupts a step, and keeps neither reads nor abandoning waiting for it', async () => {
    const { ask, approval, counts } = refunder();
    const chat = await chatAt(client, { ask });
    expect(await stopDuring(chat, approval)).toEqual(['waiting', 'aborted, unfinished']);
    await until(() => approval.attempts[0]?.signal.aborted === true);
    expect([await chat.view(), await chat.note('a').catch(verdictOf)]).toEqual([[], 'unfinished']);
    if (client === 'named Node') await abandon(chat);
    else if (client.includes('named')) await abandonAtPage(chat as unknown as NamedSession);
    else await chat.save({ abandon: true });
    approval.end();
    expect([await chat.note('a'), counts()]).toEqual([1, [1, 0, 0]]);
  });

  test('is undone by repeating the call, which keeps its keys', async () => {
    const { ask, approval, counts } = refunder();
    const chat = await chatAt(client, { ask });
    await stopDuring(chat, approval);
    const repeated = readAll(chat.ask());
    await approval.started(2);
    approval.end();
    expect([await repeated, await chat.view(), counts()]).toEqual([
      ['waiting', 'refunded'],
      ['refunded'],
      [2, 1, 1],
    ]);
    expect(approval.attempts[1]?.key).toBe(approval.attempts[0]?.key);
  });

  test('ends the retries of a step', async () => {
    const mail = vi.fn(() => Promise.reject(new Error('status 503')));
    const chat = await chatAt(client, {
      async *ask(call) {
        yield await call.step('mail', mail, { retries: 3, retryDelayMs: 60_000 });
      },
    });
    const stop = new AbortController();
    const reading = readAll(chat.ask(undefined, { signal: stop.signal }));
    await until(() => mail.mock.calls.length > 0);
    stop.abort();
    expect([await reading, await chat.view(), mail.mock.calls.length]).toEqual([
      ['aborted, unfinished'],
      [],
      1,
    ]);
  });

  test.each([
    ['yields', [['charged'], 1], 1],
    ['needs a step', [[], 0], 'unfinished'],
  ])('after a step lets a handler that %s run on only without one', async (next, ended, noted) => {
    const pause = new HeldStep();
    const [book, bill] = [vi.fn(), vi.fn()];
    const chat = await chatAt(client, {
      async *ask(call, state) {
        try {
          state.notes.push(await call.step('charge', () => 'charged'));
          await pause.run({} as never);
          if (next !== 'yields') await call.step('book', book);
          yield 'booked';
        } finally {
          await call.step('bill', bill);
        }
      },
    });
    const stop = new AbortController();
    const reading = readAll(chat.ask(undefined, { signal: stop.signal }));
    await pause.started();
    await sleep(50); // for the outcome of the charge to reach the client
    stop.abort();
    await pause.started(2);
    pause.end();
    await reading;
    expect([await chat.view(), bill.mock.calls.length]).toEqual(ended);
    expect([await chat.note('a').then(() => 1, verdictOf), book.mock.calls]).toEqual([noted, []]);
  });

  test('by break reports a step that runs beside the loop', async () => {
    const tool = new HeldStep();
    const chat = await chatAt(client, {
      async *ask(call) {
        const used = call.step('tool', tool.run);
        await tool.started();
        yield 'using a tool';
        yield await used;
      },
    });
    expect(await readAll(chat.ask(), 1)).toEqual(['using a tool', 'aborted, unfinished']);
    await until(() => tool.attempts.every(({ signal }) => signal.aborted));
  });

  test('does not take the step of a branch that has run ahead for cleanup', async () => {
    const [refund, bill] = [vi.fn(), vi.fn()];
    const chat = await chatAt(client, {
      async *ask(call, state) {
        await call.step('plan', () => 1);
        const asked = deferred<undefined>();
        const branch = asked.promise.then(() => call.step('refund', refund));
        try {
          yield 'first';
        } finally {
          asked.resolve(undefined);
          state.notes.push(await branch.catch((error: unknown) => (error as Error).name));
          await call.step('bill', bill);
        }
      },
    });
    expect(await readAll(chat.ask(), 1)).toEqual(['first']);
    expect([await chat.view(), refund.mock.calls.length, bill.mock.calls.length]).toEqual([
      ['AbortError'],
      0,
      1,
    ]);
  });

  test('takes effect behind an uninterrupted group of a stream', async () => {
    const charge = new HeldStep();
    const [book, mail] = [vi.fn(() => 'booked'), vi.fn()];
    const chat = await chatAt(client, {
      async *ask(call, state) {
        const booking = await uninterrupted(call, async () => {
          await call.step('charge', charge.run);
          return call.step('book', book);
        });
        state.notes.push(booking);
        yield booking;
        await call.step('mail', mail);
      },
    });
    const stop = new AbortController();
    const reading = readAll(chat.ask(undefined, { signal: stop.signal }));
    await charge.started();
    stop.abort();
    await (client.endsWith('Node') ? sleep(50) : charge.started(2));
    expect(charge.attempts.at(-1)?.signal.aborted).toBe(false);
    charge.end();
    expect([await reading, await chat.view()]).toEqual([['aborted'], ['booked']]);
    expect([book.mock.calls.length, mail.mock.calls.length]).toEqual([1, 0]);
  });

  test('prevents a group that has not begun', async () => {
    const charge = vi.fn();
    const chat = await chatAt(client, {
      async *ask(call) {
        yield await call.step('plan', () => 'planned');
        await uninterrupted(call, () => call.step('charge', charge));
      },
    });
    expect([await readAll(chat.ask(), 1), await chat.note('a'), charge.mock.calls]).toEqual([
      ['planned'],
      1,
      [],
    ]);
  });

  test.each([
    ['without', 0],
    ['with', 1],
  ])('leaves a call that is no stream unfinished, %s a group', async (kind, bookings) => {
    const charge = new HeldStep();
    const book = vi.fn(() => 'booked');
    const chat = await chatAt(client, {
      async pay(call, state) {
        const steps = (): Promise<string> =>
          call.step('charge', charge.run).then(() => call.step('book', book));
        return state.notes.push(await (kind === 'with' ? uninterrupted(call, steps) : steps()));
      },
    });
    const stop = new AbortController();
    const paying = chat.pay(undefined, { signal: stop.signal }).catch(verdictOf);
    await charge.started();
    stop.abort();
    const isNamed = client.includes('named'); // there, the call goes on in any case
    if (kind === 'with' && !isNamed) charge.end();
    expect([await paying, await chat.view()]).toEqual(['aborted, unfinished', []]);
    expect(book).toHaveBeenCalledTimes(isNamed ? 0 : bookings);
    charge.end();
    expect([await chat.pay(), book.mock.calls.length]).toEqual([1, 1]);
  });
});

test.each(['Node', 'browser'])(
  'the %s client keeps the journal of a stateless call that is stopped in a group',
  async (client) => {
    const charge = new HeldStep();
    const book = vi.fn(() => 'booked');
    const trips = {
      pay: (_: undefined, call: Call) =>
        uninterrupted(call, () => call.step('charge', charge.run).then(() => call.step('book', book))),
    };
    const pool = client.endsWith('Node')
      ? (await servedPool(trips)).pool
      : appOf<typeof trips>(1, { methods: ['pay'], owner: () => 'ada' }, trips).open();
    const stop = new AbortController();
    const paying = pool.pay(undefined, { key: 'trip', signal: stop.signal }).catch(verdictOf);
    await charge.started();
    stop.abort();
    charge.end();
    expect(await paying).toBe('aborted, unfinished');
    await until(() => book.mock.calls.length > 0);
    await sleep(100); // a browser ends the group in the background
    expect([await pool.pay(undefined, { key: 'trip' }), book.mock.calls.length]).toEqual(['booked', 1]);
  },
);

describe('after Stop and a reload', () => {
  function pageOf(ask: ReturnType<typeof refunder>['ask']) {
    const { open, send, storage } = appOf<new () => object>(
      1,
      { methods: chatMethods },
      chatClassOf({ ask }),
    );
    const network = { isUp: true };
    const fetch: typeof send = (...request) =>
      network.isUp ? send(...request) : Promise.reject(new TypeError('offline'));
    const load = () => open({ fetch }).session({ storage });
    return { load, network };
  }

  test('an interrupted call is visible, and only resume continues it', async () => {
    const { ask, approval, counts } = refunder();
    const { load } = pageOf(ask);
    await stopDuring(load() as unknown as Chat, approval);
    approval.end();
    const session = load();
    const open = await unfinished(session);
    expect([open?.method, open?.isStopped, await (session as unknown as Chat).view()]).toEqual([
      'ask',
      true,
      [],
    ]);
    expect(counts()).toEqual([1, 0, 0]);
    expect([open && (await readAll(open.resume())), counts()]).toEqual([
      ['waiting', 'refunded'],
      [2, 1, 1],
    ]);
  });

  test('a Stop that no server has heard of still ends the stream cleanly', async () => {
    const { ask, counts } = refunder();
    const { load, network } = pageOf(ask);
    const stop = new AbortController();
    await (load() as unknown as Chat).ask(undefined, { signal: stop.signal })[Symbol.asyncIterator]().next();
    network.isUp = false;
    stop.abort();
    const session = load();
    const asking = unfinished(session);
    network.isUp = true;
    expect([await asking, counts()]).toEqual([undefined, [0, 0, 1]]);
  });
});
