import { deferred } from '@rserpool/pool/internal';
import { abandon, CallError, resealSession, unfinished } from 'rserpool/rpc';
import { describe, expect, test } from 'vitest';
import { key } from '../calls-world.ts';
import { HeldStep, readAll, until, verdictOf } from '../steps/stop-support.ts';
import { accountPool, as } from './accounts.ts';
import type { MemoryStore } from './memory-store.ts';

describe('an unfinished call', () => {
  async function interrupted(how: 'close' | 'stop', options?: Parameters<typeof accountPool>[0]) {
    const world = await accountPool(options);
    const [ship, stop, client] = [new HeldStep(), new AbortController(), world.holder(as('ann'))];
    world.during['ship'] = ship.run as never;
    const paying = client.session({ id: 'a1' }).pay('tea', { signal: stop.signal }).catch(verdictOf);
    await ship.started();
    if (how === 'stop') stop.abort();
    await client.close();
    ship.end();
    return { ...world, verdict: await paying };
  }

  test('is resumed by another holder with the same keys, once', async () => {
    const { open, verdict, runs, keysOf } = await interrupted('close');
    const found = await unfinished(open());
    expect([verdict, found]).toEqual([
      'closed, unfinished',
      {
        method: 'pay',
        input: 'tea',
        isRunning: false,
        isStopped: false,
        ageMs: expect.any(Number) as number,
        steps: [
          { name: 'charge', key: runs[0]?.key },
          { name: 'ship', key: runs[1]?.key },
        ],
      },
    ]);
    expect([await found?.resume(), await found?.resume()]).toEqual(['paid tea', 'paid tea']);
    expect([runs.length, keysOf('tea ship'), await open().read()]).toEqual([3, 1, ['tea']]);
    expect(await unfinished(open())).toBeUndefined();
  });

  test('is not paid again by a repeat after another holder has finished it', async () => {
    const { open, during, keysOf } = await accountPool();
    const account = open();
    during['ship'] = () => Promise.reject(new Error('down'));
    expect(await account.pay('tea').catch(verdictOf)).toBe('unfinished, unfinished');
    during['ship'] = undefined;
    await (await unfinished(open()))?.resume();
    await account.read();
    expect([await account.pay('tea'), keysOf('tea charge'), await account.read()]).toEqual([
      'paid tea',
      1,
      ['tea'],
    ]);
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 2]);
  });

  test('is followed by a new call once its own session object has abandoned it', async () => {
    const { open, during, keysOf } = await accountPool();
    const account = open();
    during['ship'] = () => Promise.reject(new Error('down'));
    await account.pay('tea').catch(verdictOf);
    during['ship'] = undefined;
    await abandon(account);
    expect([await account.pay('tea'), keysOf('tea charge')]).toEqual(['paid tea', 2]);
  });

  test('is not stopped by a signal, even if its client is closed at once', async () => {
    const { open, verdict } = await interrupted('stop');
    const found = await unfinished(open());
    expect([verdict, found?.isStopped, await found?.resume()]).toEqual([
      'aborted, unfinished',
      false,
      'paid tea',
    ]);
  });

  test('that has overflowed waits for its user, and is resumed after a shortening', async () => {
    const { open, runs } = await accountPool({ maxStateBytes: 2_000 });
    const [account, large] = [open(), 'x'.repeat(1_200)];
    await account.add(large);
    expect(await account.pay(large).catch(verdictOf)).toBe('state-too-large, unfinished');
    await account.clear();
    const found = await unfinished(account);
    expect([found?.isStopped, await found?.resume(), runs.length]).toEqual([true, `paid ${large}`, 2]);
  });

  test('that is a stream is continued after its Stop only by one who has seen that', async () => {
    const { open, during, runs } = await accountPool();
    const [charge, stop, account] = [new HeldStep(), new AbortController(), open()];
    during['charge'] = charge.run as never;
    const paying = readAll(account.payAloud('tea', { signal: stop.signal }));
    await charge.started();
    const found = await unfinished(open());
    stop.abort();
    charge.end();
    await paying;
    await account.close();
    expect(found && (await readAll(found.resume()))).toEqual(['unfinished, unfinished']);
    expect([await open().add('milk').catch(verdictOf), runs.length]).toEqual(['unfinished', 1]);
  });

  test('that was stopped cleanly gives a later resume an error, and not a part of its items', async () => {
    const { open } = await accountPool();
    let found;
    for await (const word of open().talk(3)) {
      found = await unfinished(open());
      if (word === 0) break;
    }
    expect(found && (await readAll(found.resume()))).toEqual(['answer-lost']);
  });

  test('cannot be resumed once it is abandoned, and a late abandon spares the next call', async () => {
    const { open, during, keysOf } = await interrupted('close');
    const found = await unfinished(open());
    await abandon(open());
    expect(await found?.resume().catch(verdictOf)).toBe('state-conflict');
    const ship = new HeldStep();
    during['ship'] = ship.run as never;
    const paying = open().pay('tea');
    await ship.started();
    await found?.abandon();
    ship.end();
    expect([await paying, keysOf('tea charge')]).toEqual(['paid tea', 2]);
  });

  test('starts no step after another holder has abandoned it', async () => {
    const { open, during, runs } = await accountPool();
    const charge = new HeldStep();
    during['charge'] = charge.run as never;
    const paying = open().pay('tea').catch(verdictOf);
    await charge.started();
    await abandon(open());
    await until(() => charge.attempts[0]?.signal.aborted === true);
    charge.end();
    expect([await paying, runs.length, await open().add('milk')]).toEqual(['state-conflict', 1, 1]);
  });

  test('tells another user nothing, who causes no write', async () => {
    const { open, store } = await interrupted('close', { owner: (call) => call.meta['user'] });
    const writes = store.written.length;
    for (const eve of [open(as('eve')), open()]) {
      const tries = [eve.read(), eve.add('x'), eve.pay('tea'), unfinished(eve), abandon(eve)];
      expect(await Promise.all(tries.map((call) => call.catch(verdictOf)))).toEqual(
        Array(5).fill('wrong-owner'),
      );
    }
    expect(store.written).toHaveLength(writes);
  });

  test('is protected by a hook that reserves its method', async () => {
    const { open } = await interrupted('close', {
      owner: (call) => call.meta['session.id'],
      around(call, next) {
        if (call.method === 'pay' && call.meta['user'] !== 'ann')
          throw new CallError('forbidden', 'Only Ann pays.');
        return next();
      },
    });
    const found = await unfinished(open(as('bob')));
    expect(found).toMatchObject({ method: 'pay', input: undefined });
    const tries = [found?.resume(), found?.abandon()];
    expect(await Promise.all(tries.map(async (call) => call?.catch(verdictOf)))).toEqual([
      expect.stringContaining('forbidden'),
      'forbidden',
    ]);
  });

  test('is taken over from a holder that has lost its store', async () => {
    const { open, store, during, keysOf } = await accountPool();
    const [ship, outage] = [new HeldStep(), deferred()];
    during['ship'] = ship.run as never;
    const isCutOff = (): boolean => ship.attempts.length > 0;
    const cutOff = {
      get: async (name: string) => (isCutOff() && (await outage.promise), store.get(name)),
      set: async (...given: Parameters<MemoryStore['set']>) => (
        isCutOff() && (await outage.promise),
        store.set(...given)
      ),
    };
    const paying = open({ store: cutOff }).pay('tea');
    await ship.started();
    ship.end();
    expect(await (await unfinished(open()))?.resume()).toBe('paid tea');
    outage.resolve();
    expect([await paying, keysOf('tea ship'), await open().read()]).toEqual(['paid tea', 1, ['tea']]);
  });
});

test('a key rotation reaches sessions that are read or resealed, with their unfinished calls', async () => {
  const { open, replace, during, holder } = await accountPool({ owner: (call) => call.meta['user'] });
  const newKey = 'cd'.repeat(32);
  for (const id of ['read', 'idle', 'missed']) await open(as('ann'), id).add(id);
  const [ship, client] = [new HeldStep(), holder(as('ann'))];
  during['ship'] = ship.run as never;
  const paying = client.session({ id: 'idle' }).pay('tea').catch(verdictOf);
  await ship.started();
  await Promise.all([client.close(), paying]);
  ship.end();

  await replace('abort', { key: `${newKey},${key}` });
  await open(as('ann'), 'read').read();
  const resealed = [];
  for (const id of ['read', 'idle', 'idle', 'unused']) resealed.push(await resealSession(open({}, id)));
  expect(resealed).toEqual([false, true, false, false]);

  await replace('abort', { key: newKey });
  expect(await (await unfinished(open(as('ann'), 'idle')))?.resume()).toBe('paid tea');
  const states = ['read', 'idle', 'missed'].map((id) => open(as('ann'), id).read().catch(verdictOf));
  expect(await Promise.all(states)).toEqual([['read'], ['idle', 'tea'], 'state-refused']);
});
