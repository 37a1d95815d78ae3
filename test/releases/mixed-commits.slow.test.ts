// Sessions with commits between the last release and this tree. stored/wire-additions-0.7.mjs has only single messages of that protocol.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import {
  bothDirections,
  keysOf,
  mixes,
  patienceMs,
  resumable,
  spell,
  startPool,
  transportNames,
} from './mixed-commit-pool.ts';

describe.each(transportNames)('failover, over %s', (transport) => {
  describe.each(mixes)(
    'a client of $client, which moves from a server of $first to one of $second',
    ({ client, first, second }) => {
      test.each(['crash', 'drain'])('has each message once in its state after a %s', async (ending) => {
        const { register, open } = await startPool(transport);

        // The first server commits 'a', and holds 'b' and 'c' when it ends.
        const leaving = await register(first, {
          async serve(served) {
            const batch = [];
            served.on('drain', () => void served.close());
            for await (const message of served) {
              if (message.text() === 'a')
                await served.commit(message, { state: Buffer.from('a'), reply: 'a' });
              else if (batch.push(message) === 2)
                void (ending === 'crash' ? leaving.abort() : leaving.drain(patienceMs));
            }
            if (ending === 'drain') await served.commit(batch, { state: Buffer.from('abc') });
          },
        });
        const session = await open(client);
        await session.request('a');
        await register(second);
        const moved = once(session, 'failover');
        for (const letter of 'bc') await session.send(letter);
        await moved;
        await session.send('d');

        expect((await session.request('?')).text()).toBe('abcd');
        expect(await session.close()).toMatchObject({ undelivered: [] });
      });
    },
  );
});

describe.each(transportNames)('`fail`, over %s', (transport) => {
  test.each(bothDirections)(
    'a client of %s gets the code from a server of %s, and keeps its commits',
    async (client, server) => {
      const { register, open } = await startPool(transport);
      let failureCount = 0;
      await register(server, {
        async serve(served) {
          for await (const message of served) {
            if (message.text() !== '!') await served.commit(message);
            else served.fail({ code: 'bad-file', message: `Failure ${++failureCount}` });
          }
        },
      });
      const session = await open(client, { maxDeliveryAttempts: 2 });
      await session.send('a', { position: 1 });
      await expect(session.request('!', { timeoutMs: patienceMs })).rejects.toThrow(/bad-file.*Failure 1/);
      expect([failureCount, session.position]).toEqual([1, 1]);
    },
  );
});

describe.each(transportNames)('key rotation, over %s', (transport) => {
  test('a client of 1.0.0 keeps its state at resumable servers with batches, whose keys change', async () => {
    const { register, open, refusals } = await startPool(transport);
    let keys = keysOf(1, 2);
    const options = { ...resumable, cookies: () => keys };
    const first = await register('today', options);
    const session = await open('1.0.0');
    const departures: string[] = [];
    session.on('disconnect', ({ reason }) => departures.push(reason));
    expect(await spell(session, 'abcd')).toBe('abcd');

    // The server seals idle sessions again, with an empty commit.
    const token = session.save();
    keys = keysOf(2, 1);
    await until(() => session.save() !== token);
    expect([await spell(session, 'efgh'), departures]).toEqual(['abcdefgh', []]);

    // The next server restores a cookie whose key no longer seals.
    keys = keysOf(3, 2);
    const second = await register('today', options);
    await Promise.all([once(session, 'failover'), first.abort()]);
    expect(await spell(session, 'ijkl')).toBe('abcdefghijkl');

    keys = keysOf(3);
    await register('today', options);
    const [letters] = await Promise.all([spell(session, 'mnop'), second.drain(patienceMs)]);
    expect([letters, await spell(session, 'q')]).toEqual(['abcdefghijklmnop', 'abcdefghijklmnopq']);
    expect([departures.length, departures.includes('misbehaved'), refusals]).toEqual([2, false, []]);
  });

  test('an idle client of 1.0.0 misses a whole rotation, and does not go on with an empty state', async () => {
    const { register, open, refusals } = await startPool(transport);
    const first = await register('today', resumable);
    const session = await open('1.0.0');
    await spell(session, 'ab');
    await register('today', { ...resumable, cookies: keysOf(2) });
    await first.abort();
    const letters = spell(session, 'c');
    await until(() => expect(refusals.join()).toMatch('unknown-key'));
    await register('today', { ...resumable, cookies: keysOf(2, 1) });
    expect(await letters).toBe('abc');
  });

  test.each(['crash', 'drain'])(
    'a resumed session moves between servers with and without `resumable` and with changing keys, after each %s',
    async (ending) => {
      const { register, open, refusals } = await startPool(transport);
      let server = await register('1.0.0');
      const replaceServer = async (...next: Parameters<typeof register>): Promise<void> => {
        const last = server;
        server = await register(...next);
        await (ending === 'crash' ? last.abort() : last.drain(patienceMs));
      };
      const first = await open('today');
      await spell(first, 'ab');
      const token = first.save(); // of a cookie that 1.0.0 has sealed
      await spell(first, 'c');
      first.abort();

      // Only the new server has both keys, so the old one that follows needs the cookie that was sealed again.
      await replaceServer('today', { ...resumable, cookies: keysOf(2, 1) });
      const session = await open('today', { from: token });
      expect(session.position).toBe(2);
      await until(() => session.save() !== token);
      await replaceServer('1.0.0', { cookies: keysOf(2) });
      expect(await spell(session, 'cdef')).toBe('abcdef');

      const moves = [
        ['ghij', 'today', { ...resumable, cookies: keysOf(2) }],
        ['klmn', '1.0.0', { cookies: keysOf(2) }],
      ] as const;
      for (const [letters, version, options] of moves)
        await Promise.all([spell(session, letters), replaceServer(version, options)]);
      expect([await spell(session, 'o'), session.position, refusals]).toEqual(['abcdefghijklmno', 15, []]);
    },
  );
});

describe.each(transportNames)('resumption, over %s', (transport) => {
  describe.each([
    ['a state', 'ab'],
    ['no state yet', ''],
  ])('a token with %s', (_name, letters) => {
    async function tokenOfOldPool() {
      const pool = await startPool(transport);
      await Promise.all([pool.register('1.0.0'), pool.register('1.0.0')]);
      const session = await pool.open('today');
      if (letters !== '') await spell(session, letters);
      await session.close();
      return { ...pool, from: session.save() };
    }

    test('opens no session at servers of 1.0.0 that are not resumable, and the error names the option', async () => {
      const { open, from } = await tokenOfOldPool();
      const cause = /\[no-element\].*'resumable: true'/;
      let outcome = '';
      // On a busy machine, the time can run out before a server has answered.
      await until(async () => {
        outcome = await open('today', { from, timeoutMs: 1_000 }).then(() => 'opened', String);
        return outcome === 'opened' || cause.test(outcome);
      });
      expect(outcome).toMatch(cause);
    });

    test('finds the one resumable server among them', async () => {
      const { register, open, from } = await tokenOfOldPool();
      const early = open('today', { from });
      const { id } = await register('today', resumable);
      const sessions = await Promise.all([early, ...[1, 2, 3].map(() => open('today', { from }))]);
      for (const session of sessions)
        expect([session.state.element?.elementId, await spell(session, 'c')]).toEqual([id, `${letters}c`]);
    });
  });

  test('a resumed session waits for a resumable server if one of 1.0.0 has seen a later state', async () => {
    const { register, open, refusals } = await startPool(transport);
    await register('1.0.0');
    const first = await open('today');
    await spell(first, 'a');
    const from = first.save();
    await spell(first, 'bcdef');
    first.failover(); // the server remembers the cookies that it has restored
    await spell(first, 'g');
    first.abort();

    const server = await register('today', resumable);
    const session = await open('today', { from });
    await server.abort();
    const letters = spell(session, 'b');
    await until(() => expect(refusals.join()).toMatch('stale'));
    await register('today', resumable);
    expect(await letters).toBe('ab');
  });
});
