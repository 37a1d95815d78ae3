// Named sessions of browser clients. steps/stopping.heavy.test.ts has the rules of Stop that all clients share.
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { abandon, unfinished } from 'rserpool/rpc/browser';
import { CallError as HandlerError } from 'rserpool/rpc/handler';
import { describe, expect, test } from 'vitest';
import { readAll, verdictOf } from '../steps/stop-support.ts';
import { failureOf, itemsOf } from '../web-app.ts';
import { chatSite } from './chat-site.ts';

describe('devices', () => {
  test('share a session, and get neither a token nor a journal', async () => {
    const { open, traffic, store } = chatSite();
    const [phone, laptop] = [open(), open()];
    expect([await phone.add('one'), await laptop.pay('two'), await phone.meta()]).toEqual([1, 2, 'c1']);
    expect(await store.costOf(() => phone.read())).toEqual([1, 0]);
    expect(traffic.requests).toHaveLength(4);
    expect(traffic.received).not.toMatch(/"token"|"first"|"segments":"[^"]/);
  });

  test('that race change the state once each, and no step gets two keys', async () => {
    const { open, runs } = chatSite();
    const texts = Array.from({ length: 12 }, (_, index) => String(index));
    await Promise.all(texts.map((text, index) => (index % 2 ? open().pay(text) : open().add(text))));
    expect((await open().read()).toSorted()).toEqual(texts.toSorted());
    expect([runs.length, new Set(runs.map((run) => run.key)).size]).toEqual([18, 18]);
  });

  test('cannot repeat a key', async () => {
    const { open, steps } = chatSite();
    await open().pay('one', { key: 'order' });
    expect(await failureOf(open().pay('one', { key: 'order' }))).toMatchObject({
      code: 'duplicate-key',
      done: true,
    });
    expect([await open().read(), steps()]).toEqual([['one'], ['quote', 'charge', 'mail']]);
  });

  test('say in a timeout that they wait for another call, while reads pass', async () => {
    const { open, hold } = chatSite();
    const charge = hold('charge');
    const paid = open().pay('one');
    await charge.started;
    await expect(open().add('two', { timeoutMs: 1_500 })).rejects.toThrow(
      'add: no answer after 1500 ms: another call is changing the session, or running its steps',
    );
    expect(await open().read()).toEqual([]);
    const added = open().add('three');
    charge.end();
    expect([await paid, await added]).toEqual([1, 2]);
  });

  test('do not wait for their own stream, whose reader may be waiting for them', async () => {
    const chat = chatSite().open();
    const verdicts = [];
    for await (const item of chat.ask(1))
      verdicts.push(await chat.add(item).catch(verdictOf), await chat.read());
    expect(verdicts).toEqual(['unfinished', [], 'unfinished', []]);
  });
});

test.each(['eve', undefined])('%s learns nothing of the session, and causes no write', async (user) => {
  const { open, pageOf, hold, store, traffic, steps } = chatSite();
  const stranger = pageOf(user).session({ id: 'c1' });
  const tryAll = async (): Promise<void> => {
    const calls = [stranger.read(), stranger.add('secret', { key: 'first' }), stranger.pay('secret')];
    const tries = [...calls, itemsOf(stranger.ask(1)), unfinished(stranger), abandon(stranger)];
    const [writes, received] = [store.written.length, traffic.received.length];
    expect(await Promise.all(tries.map((each) => each.catch(verdictOf)))).toEqual(
      Array(6).fill('wrong-owner'),
    );
    expect(store.written).toHaveLength(writes);
    expect(traffic.received.slice(received)).not.toMatch(/secret|opens|"waits":"[^"]/);
  };
  await open().add('secret', { key: 'first' });
  await tryAll();
  const [charge, stop, chat] = [hold('charge'), new AbortController(), open()];
  const paid = chat.pay('secret', { signal: stop.signal }).catch(verdictOf);
  await charge.started;
  stop.abort();
  expect([await paid, (await unfinished(chat))?.isRunning]).toEqual(['aborted, unfinished', true]);
  await tryAll();
  expect(steps()).toEqual(['quote', 'charge']);
});

test.each(['while it runs', 'after its end'])(
  'a repeat of a call that has timed out, %s, pays once',
  async (when) => {
    const { open, hold, steps } = chatSite();
    const [tab, mail] = [open(), hold('mail')];
    const paying = tab.pay('one', { timeoutMs: 3_000 }).catch(verdictOf);
    await mail.started;
    expect(await paying).toBe('timeout, unfinished');
    if (when === 'after its end') {
      mail.end();
      await (await unfinished(open()))?.resume();
    }
    const repeat = tab.pay('one');
    mail.end();
    expect([await repeat, steps()]).toEqual([1, ['quote', 'charge', 'mail']]);
    expect(await tab.pay('one')).toBe(2);
  },
);

test("a second device's resume leaves a stream to its reader", async () => {
  const { open, hold, steps, store } = chatSite();
  const refund = hold('refund');
  const first = readAll(open().ask(3));
  await refund.started;
  const second = readAll((await unfinished(open()))?.resume() as AsyncIterable<unknown>);
  await until(() => store.written.some((value) => value.includes('"next"')));
  refund.end();
  expect([(await first).length, await second, steps()]).toEqual([4, ['answer-lost'], ['refund']]);
});

describe('a closed tab', () => {
  test('leaves its call to a repeat from the next page', async () => {
    const { open, hold, keysOf, store } = chatSite();
    const [tab, charge] = [open(), hold('charge')];
    const paid = tab.pay('one').catch(verdictOf);
    await charge.started;
    await Promise.all([tab.close(), paid]);
    await until(() => store.written.some((value) => value.includes('isUnattended')));
    expect(await open().pay('one')).toBe(1);
    charge.end();
    expect([await open().read(), keysOf('charge')]).toEqual([['one'], 1]);
  });

  test('lets a call with steps finish', async () => {
    const { open, hold, steps } = chatSite();
    const [tab, charge] = [open(), hold('charge')];
    const paid = tab.pay('one').catch(verdictOf);
    const { signal } = await charge.started;
    await tab.close();
    const found = await unfinished(open());
    expect([found, found?.isRunning, found?.isStopped]).toEqual([
      { method: 'pay', input: 'one' },
      true,
      false,
    ]);
    const resumed = found?.resume();
    charge.end();
    expect([await paid, await resumed, signal.aborted]).toEqual([expect.stringMatching(/^closed/), 1, false]);
    expect([await open().read(), steps()]).toEqual([['one'], ['quote', 'charge', 'mail']]);
  });

  test('lets a stream with steps finish, unlike a reader that takes its time', async () => {
    const [closed, slow] = [chatSite(), chatSite()];
    const [tab, reader] = [closed.open(), slow.open().ask(1)[Symbol.asyncIterator]()];
    await reader.next();
    await tab.ask(600)[Symbol.asyncIterator]().next();
    await tab.close();
    expect(await closed.open().add('next')).toBe(602);
    expect([closed.steps(), slow.steps()]).toEqual([['refund'], []]);
    expect((await reader.next()).value).toMatch(/^refund/);
  });

  test('does not let an endless stream run for ever', async () => {
    const { open, logs } = chatSite();
    const tab = open();
    await tab.forever()[Symbol.asyncIterator]().next();
    await tab.close();
    await until(() => logs.includes('warn unattended call given up'));
    expect((await unfinished(open()))?.isRunning).toBe(false);
  });

  test('drops the changes of a call without steps', async () => {
    const { open, hold } = chatSite();
    const [tab, add] = [open(), hold('add')];
    const added = tab.addSlowly('one').catch(verdictOf);
    const { signal } = await add.started;
    await tab.close();
    await until(() => signal.aborted);
    add.end();
    expect([await added, await open().add('two')]).toEqual(['closed', 1]);
  });
});

describe('Stop', () => {
  test('by break prevents a first step that follows the item, and writes nothing', async () => {
    const { open, steps, store } = chatSite();
    const chat = open();
    for await (const item of chat.announce()) {
      expect(item).toBe('about to refund');
      await sleep(300); // longer than a batch of writes
      break;
    }
    expect([await unfinished(chat), steps(), store.written]).toEqual([undefined, [], []]);
    expect([await itemsOf(chat.announce()), steps()]).toEqual([['about to refund'], ['refund']]);
  });

  test.each([1, 3, 4])('by break commits the %i items that were read', async (count) => {
    const { open, steps } = chatSite();
    const items = await itemsOf(open().ask(3), count);
    expect([await open().read(), steps().length]).toEqual([items, Number(count === 4)]);
  });

  test('by break commits a running stream without steps up to its item', async () => {
    const { open, hold } = chatSite();
    hold('count');
    expect([await itemsOf(open().count(5), 2), await open().read()]).toEqual([
      [1, 2],
      ['1', '2'],
    ]);
  });

  test.each([
    ['before', undefined, []],
    ['after', true, ['one']],
  ])('%s the commit of a call without steps shows in `done`', async (when, done, turns) => {
    const { open, hold, store } = chatSite();
    const [add, stop] = [hold('add'), new AbortController()];
    const added = failureOf(open().addSlowly('one', { signal: stop.signal }));
    await add.started;
    store.beforeWrite = () => {
      stop.abort();
      return undefined;
    };
    if (when === 'before') stop.abort();
    else add.end();
    expect(await added).toMatchObject({ code: 'aborted', done });
    add.end();
    expect(await open().read()).toEqual(turns);
  });

  test('arrives although the page closes the session at once', async () => {
    const { open, hold, steps } = chatSite();
    const [chat, refund, stop] = [open(), hold('refund'), new AbortController()];
    const read = readAll(chat.ask(0, { signal: stop.signal }));
    const { signal } = await refund.started;
    stop.abort();
    await chat.close();
    await until(() => signal.aborted);
    const found = await unfinished(open());
    expect([await read, found?.isStopped, found?.isRunning]).toEqual([
      [expect.stringMatching(/^aborted/)],
      true,
      false,
    ]);
    expect([found && (await readAll(found.resume())).length, steps()]).toEqual([1, ['refund', 'refund']]);
  });

  test("that has been rejected on its way is delivered by the session's next call", async () => {
    const site = chatSite();
    const login = { user: 'ann' };
    const headers = () => {
      if (login.user === '') throw new Error('the token cannot be refreshed');
      return { authorization: login.user };
    };
    const [chat, refund, stop] = [site.open('ann', { headers }), site.hold('refund'), new AbortController()];
    const read = readAll(chat.ask(0, { signal: stop.signal }));
    await refund.started;
    login.user = '';
    stop.abort();
    await read;
    expect((await unfinished(site.open()))?.isRunning).toBe(true);
    login.user = 'ann';
    expect((await unfinished(chat))?.isStopped).toBe(true);
  });
});

describe('abandoning', () => {
  test('ends a running call before its next step', async () => {
    const { open, hold, steps } = chatSite(4, { abandonable: ['pay'] });
    const charge = hold('charge');
    const paid = open().pay('one').catch(verdictOf);
    await charge.started;
    await abandon(open());
    charge.end();
    expect([await paid, await open().add('two'), steps()]).toEqual([
      'state-conflict',
      1,
      ['quote', 'charge'],
    ]);
  });

  test('a call that has ended leaves a later one alone', async () => {
    const { open, hold } = chatSite();
    const first = hold('charge');
    const paid = open().pay('one');
    await first.started;
    const found = await unfinished(open());
    first.end();
    await paid;
    const second = hold('charge');
    const paidAgain = open().pay('two');
    await second.started;
    await found?.abandon();
    second.end();
    expect([found?.method, await paidAgain]).toEqual(['pay', 2]);
  });

  test('passes the hooks under the name of the method too', async () => {
    const { open, hold } = chatSite(2, {
      abandonable: ['pay'],
      owner: () => 'team',
      around(call, next) {
        if (call.method === 'pay' && call.meta['http.authorization'] !== 'ann')
          throw new HandlerError('forbidden', 'Only Ann pays.');
        return next();
      },
    });
    const charge = hold('charge');
    const paid = open().pay('one');
    await charge.started;
    expect(await abandon(open('bob')).catch(verdictOf)).toBe('forbidden');
    charge.end();
    expect(await paid).toBe(1);
  });
});
