// Once its first step has started, a call of a named session comes to its end.
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, unfinished } from 'rserpool/rpc';
import { unfinished as unfinishedInPage } from 'rserpool/rpc/browser';
import { describe, expect, test, vi } from 'vitest';
import { failureOf, key } from '../calls-world.ts';
import { HeldStep, readAll, until, verdictOf } from '../steps/stop-support.ts';
import { accountPool, as } from './accounts.ts';
import { chatSite } from './chat-site.ts';

const down = (): Promise<never> => Promise.reject(new Error('down'));

describe('in Node', () => {
  test.each([
    ['a signal', 'aborted, unfinished', true],
    ['a timeout', 'timeout, unfinished', true],
    ['closing the session', 'closed, unfinished', undefined],
  ])('%s only ends the wait', async (how, verdict, done) => {
    const { open, during, runs } = await accountPool();
    const [charge, stop, account] = [new HeldStep(), new AbortController(), open()];
    during['charge'] = charge.run as never;
    await account.read();
    const options = how === 'a timeout' ? { timeoutMs: 1_500 } : { signal: stop.signal };
    const paying = account
      .pay('tea', { ...options, key: 'k' })
      .catch((thrown: unknown) => thrown as CallError);
    await charge.started();
    if (how === 'a signal') stop.abort();
    if (how === 'closing the session') await account.close();
    const error = (await paying) as CallError;
    expect([verdictOf(error), await open().read()]).toEqual([verdict, []]);
    charge.end();
    expect([await error.done, await open().add('milk'), await open().read()]).toEqual([
      done,
      2,
      ['tea', 'milk'],
    ]);
    expect([runs.length, charge.attempts[0]?.signal.aborted]).toEqual([2, false]);
  });

  test('the next change finishes a call, or fails if its step still fails', async () => {
    const { open, during, runs, keysOf } = await accountPool();
    during['ship'] = down;
    await open().pay('tea').catch(verdictOf);
    await expect(open().add('milk')).rejects.toThrow(/'pay' is unfinished.*Finishing it has failed/);
    expect([await open().read(), runs.length]).toEqual([[], 3]);
    during['ship'] = undefined;
    const client = open();
    await Promise.all([client.add('milk'), open().add('milk')]);
    expect([await client.read(), runs.length, keysOf('tea ship')]).toEqual([['tea', 'milk', 'milk'], 4, 1]);
  });

  test('the next change finishes a stream that has lost its reader', async () => {
    const { open, during } = await accountPool();
    during['ship'] = down;
    await readAll(open().payAloud('tea'));
    during['ship'] = undefined;
    expect(await open().add('milk')).toBe(2);
  });

  test('a change in the same holder does not wait for the step of a stopped stream', async () => {
    const { holder, during } = await accountPool();
    const [charge, stop, client] = [new HeldStep(), new AbortController(), holder({ timeoutMs: 20_000 })];
    during['charge'] = charge.run as never;
    const reading = readAll(client.session({ id: 'a1' }).payAloud('tea', { signal: stop.signal }));
    await charge.started();
    stop.abort();
    await reading;
    expect(await client.session({ id: 'a1' }).add('milk').catch(verdictOf)).toBe('unfinished');
    charge.end();
  });

  test('a call with the same input that has waited outside of the queue runs once more, not for ever', async () => {
    let runs = 0;
    const { holder, open, during, store } = await accountPool({ around: (_, next) => (runs++, next()) });
    const [charge, client] = [new HeldStep(), holder()];
    during['charge'] = charge.run as never;
    const first = open().pay('tea');
    await charge.started();
    during['charge'] = undefined;
    const second = client.session({ id: 'a1' }).pay('tea');
    await until(() => store.written.some((value) => value.includes('"next"')));
    const adding = client.session({ id: 'a1' }).add('milk');
    await until(() => runs === 3);
    await sleep(100);
    charge.end();
    await Promise.all([first, second, adding]);
    expect((await open().read()).sort()).toEqual(['milk', 'tea', 'tea']);
    expect(runs).toBeLessThan(12);
  });

  test('a change does not finish a call whose method the hooks deny it', async () => {
    const { open, during, runs } = await accountPool({
      around(call, next) {
        if (call.method === 'pay' && call.meta['user'] !== 'ann') throw new CallError('forbidden', 'No.');
        return next();
      },
    });
    during['ship'] = down;
    await open(as('ann')).pay('tea').catch(verdictOf);
    during['ship'] = undefined;
    expect([await open(as('bob')).add('milk').catch(verdictOf), runs.length]).toEqual(['unfinished', 2]);
  });

  test('a plain repeat of a call that another has finished is refused for a minute', async () => {
    const { open, during, keysOf } = await accountPool();
    during['ship'] = down;
    await open().pay('tea').catch(verdictOf);
    during['ship'] = undefined;
    await (await unfinished(open()))?.resume();
    await open().pay('milk');
    for (let repeat = 0; repeat < 2; repeat++)
      expect(await open().pay('tea').catch(verdictOf)).toBe('duplicate-key');
    expect(keysOf('tea charge')).toBe(1);
    expect(await open().pay('tea', { key: 'another' })).toBe('paid tea');
    const realNow = Date.now.bind(Date);
    using now = vi.spyOn(Date, 'now');
    now.mockImplementation(() => realNow() + 61_000);
    expect([await open().pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 3]);
  });

  test('also if the session was deleted and the state key replaced meanwhile', async () => {
    const { open, during, keysOf, replace } = await accountPool();
    during['ship'] = down;
    await open().pay('tea').catch(verdictOf);
    during['ship'] = undefined;
    await open().forget();
    await replace('abort', { key: `${'cd'.repeat(32)},${key}` });
    expect(await open().pay('milk')).toBe('paid milk');
    expect([await open().pay('tea').catch(verdictOf), keysOf('tea charge')]).toEqual(['duplicate-key', 1]);
  });

  test('a call without a key is not reported as done, and its repeat gets the result', async () => {
    const { open, during, keysOf } = await accountPool();
    const [charge, stop, account] = [new HeldStep(), new AbortController(), open()];
    during['charge'] = charge.run as never;
    const paying = failureOf(account.pay('tea', { signal: stop.signal }));
    await charge.started();
    stop.abort();
    during['charge'] = undefined;
    charge.end();
    expect([await paying, await account.read()]).toEqual([['aborted', undefined], ['tea']]);
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 1]);
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 2]);
  });

  test("once a hook's retry has got the result, the same call is a new one", async () => {
    const { open, during, keysOf } = await accountPool();
    const charge = new HeldStep();
    during['charge'] = charge.run as never;
    await open().read();
    const account = open({
      timeoutMs: 2_000,
      around: (_, next) =>
        next().catch(() => {
          during['charge'] = undefined;
          charge.end();
          return next();
        }),
    });
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 1]);
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 2]);
  });

  test('a caller is not kept waiting by a hanging step, which its repeat starts again', async () => {
    const { open, during, keysOf } = await accountPool();
    const [charge, stop] = [new HeldStep(), new AbortController()];
    during['charge'] = charge.run as never;
    const paying = failureOf(open().pay('tea', { key: 'k', signal: stop.signal }));
    await charge.started();
    stop.abort();
    expect(await failureOf(open().pay('tea', { key: 'k', timeoutMs: 3_000 }))).toEqual([
      'timeout',
      undefined,
    ]);
    expect(await paying).toEqual(['aborted', undefined]);
    during['charge'] = undefined;
    expect([await open().pay('tea', { key: 'k', timeoutMs: 60_000 }), keysOf('tea charge')]).toEqual([
      'paid tea',
      1,
    ]);
    charge.end();
  });
});

describe('in a page', () => {
  test('a Stop only ends the wait, and a second click pays nothing', async () => {
    const { open, hold, steps, store } = chatSite();
    const [chat, charge, stop] = [open(), hold('charge'), new AbortController()];
    const paid = chat.pay('one', { signal: stop.signal }).catch(verdictOf);
    const { signal } = await charge.started;
    stop.abort();
    expect([await paid, await chat.read()]).toEqual(['aborted, unfinished', []]);
    charge.end();
    await until(() => store.written.some((value) => value.includes('"unclaimed"')));
    expect(await open().pay('one').catch(verdictOf)).toBe('duplicate-key');
    expect([await chat.pay('one'), steps(), signal.aborted]).toEqual([1, ['quote', 'charge', 'mail'], false]);
    expect(await chat.pay('one')).toBe(2);
  });

  test('the next change finishes a failed call', async () => {
    const { open, failOnce, steps } = chatSite();
    failOnce('mail');
    await open().pay('one').catch(verdictOf);
    expect([await open().add('two'), steps()]).toEqual([2, ['quote', 'charge', 'mail', 'mail']]);
  });

  test("the signal of a waiting resume leaves another device's stream alone", async () => {
    const { open, hold, store } = chatSite();
    const [refund, stop, second] = [hold('refund'), new AbortController(), open()];
    const first = readAll(open().ask(3));
    await refund.started;
    const found = await unfinishedInPage(second);
    const waiting = found && readAll(found.resume({ signal: stop.signal }));
    await until(() => store.written.some((value) => value.includes('"next"')));
    stop.abort();
    await waiting;
    await second.read(); // delivers the Stop
    await sleep(50);
    refund.end();
    expect(await first).toHaveLength(4);
    expect(await second.read()).toEqual(await first);
  });
});
