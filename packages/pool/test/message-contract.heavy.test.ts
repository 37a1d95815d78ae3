import { getEventListeners, once } from 'node:events';
import { Readable } from 'node:stream';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import { connect } from '../../rpc/src/index.ts';
import type { ApplicationMessage, PoolUserOptions, RSerPoolError, ServedSession } from '../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar, undeliveredBy } from './world.ts';

async function startPool(serve: (session: ServedSession) => unknown, userOptions: PoolUserOptions = {}) {
  const warnings: string[] = [];
  const log = (level: string, event: string) => ['warn', 'error'].includes(level) && warnings.push(event);
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve, log });
  const user = newUser([registrar], { log, ...userOptions });
  const accepted = once(element, 'session');
  const session = await user.openSession('TestPool', { commits: false, retryDelayMs: { min: 1, max: 20 } });
  const [served] = (await accepted) as [ServedSession];
  return { registrar, element, user, session, served, warnings };
}

const ignore = (): void => undefined;

describe('delivery', () => {
  test('close gives up on a server that does not read, and reports the rest', async () => {
    const { session, served, warnings } = await startPool(ignore, { timing: { closeTimeoutMs: 200 } });
    for (let count = 0; count < 60; count++) session.send(Buffer.alloc(100_000, count)).catch(ignore);
    const [{ undelivered }] = await Promise.all([undeliveredBy(session.close()), once(served, 'end')]);
    const arrived = (await Readable.from(served).toArray()) as ApplicationMessage[];
    expect(new Set([...arrived, ...undelivered].map(({ data }) => data[0])).size).toBe(60);
    expect(warnings).toContain('messages not delivered');
    expect(served.endReason).not.toBe('closed');
  });

  test('messages count as undelivered if the server rejects the session while it closes', async () => {
    const { user, element } = await startPool(ignore);
    const [session, [served]] = await Promise.all([
      user.openSession('TestPool', { commits: false, resend: false }),
      once(element, 'session') as Promise<[ServedSession]>,
    ]);
    served.reject();
    void session.send(Buffer.from('order'));
    expect((await undeliveredBy(session.close())).texts).toEqual(['order']);
  });

  test('a server that closes reports what it drops, in both directions', async () => {
    const { session, served, warnings } = await startPool(ignore);
    void session.send('crosses the close');
    const closed = served.close();
    await served.send(Buffer.from('too late'));
    expect((await closed).undelivered.map(({ data }) => String(data))).toEqual(['too late']);
    await until(() => warnings.includes('messages not read'));
  });

  test.each([false, true])(
    "replies to closed clients are logged once, with an 'end' listener: %s",
    async (listens) => {
      const warnings: string[] = [];
      const registrar = await startRegistrar();
      const element = await startElement([registrar], {
        processingTimeoutMs: 100_000,
        log: (level, event) => level === 'warn' && warnings.push(event),
        async serve(served) {
          if (listens) served.on('end', ignore);
          for await (const message of served) {
            await until(() => served.endReason === 'closed');
            await served.send(message.data);
          }
        },
      });
      for (const text of ['first', 'second']) {
        const session = await newUser([registrar]).openSession('TestPool', { commits: false });
        await session.send(text);
        await session.close();
      }
      await element.drain();
      expect(warnings).toEqual(['reply after close']);
    },
  );

  test('with processingTimeoutMs a slow last message finishes, and a drain waits for its commit', async () => {
    const registrar = await startRegistrar();
    const done: string[] = [];
    const element = await startElement([registrar], {
      processingTimeoutMs: 100_000,
      async serve(served) {
        for await (const message of served) {
          done.push(await sleep(1_300, message.text(), { signal: served.signal }));
          await served.send('stored');
        }
        done.push(await sleep(100, 'commit'));
      },
    });
    const session = await newUser([registrar]).openSession('TestPool', { commits: false });
    await session.send('row');
    await session.close();
    await element.drain(100_000);
    expect(done).toEqual(['row', 'commit']);
  });

  test("serve can return its session's close", async () => {
    const { session, served } = await startPool((own) => own.close());
    expect(await Promise.all([served.close(), session.close()])).toMatchObject([
      { undelivered: [] },
      { undelivered: [] },
    ]);
  });

  test('a server that streams inside its loop stops when the client has closed', async () => {
    let code: unknown;
    const { session } = await startPool(async (served) => {
      try {
        for await (const { data } of served) for (;;) await served.send(Buffer.alloc(10_000, data));
      } catch (error) {
        code = (error as RSerPoolError).code;
      }
    });
    await session.send('start');
    await session.close();
    await until(() => code !== undefined);
    expect(code).toBe('closed');
  });
});

describe('events', () => {
  test('work that only the signal can stop is stopped', async () => {
    const { session, served, warnings } = await startPool(async (own) => {
      for await (const message of own) await sleep(3_600_000, message, { signal: own.signal });
    });
    await session.send('work');
    void session.close();
    expect(await once(served, 'end')).toEqual(['closed', []]);
    await until(() => warnings.includes('work cancelled'));
  });

  test("a late listener gets 'drain', but not the events that programs detect by other means", async () => {
    const { element, session, served } = await startPool(ignore);
    const heard: string[] = [];
    session.on('open', () => heard.push('open'));
    const drained = element.drain(100_000);
    await setImmediate();
    served.on('drain', () => heard.push('drain'));
    await session.close();
    await drained;
    served.on('end', () => heard.push('end'));
    session.on('close', () => heard.push('close'));
    await setImmediate();
    expect(heard).toEqual(['drain']);
  });

  test('a server that uses both the getter and a late listener restores its state once', async () => {
    const { element, session, served } = await startPool(ignore);
    served.saveState(Uint8Array.of(2));
    await once(session, 'cookie');
    session.failover();
    const next = await new Promise<ServedSession>((resolve) =>
      element.once('session', (own) => own.on('state', () => resolve(own))),
    );
    const restored: number[] = [];
    next.on('state', (state) => restored.push(...state));
    restored.push(...(next.state ?? []));
    await setImmediate();
    expect(restored).toEqual([2]);
  });

  test.each([false, true])(
    'a send after an abort ends the session although messages are unread, with a listener: %s',
    async (listens) => {
      const { session, served } = await startPool(ignore);
      if (listens) served.on('end', ignore);
      await Promise.all([session.send('read'), session.send('unread')]);
      await served[Symbol.asyncIterator]().next();
      session.abort();
      await once(served.signal, 'abort');
      await served.send('listed as undelivered');
      await expect(served.send('reply')).rejects.toMatchObject({ code: 'closed' });
    },
  );

  const failure = new Error('old format');
  describe.each([
    [
      'throws',
      () => {
        throw failure;
      },
    ],
    ['rejects', () => Promise.reject(failure)],
  ])('a listener that %s', (_how, listener: () => unknown) => {
    test('ends only its served session', async () => {
      const { element, user, session, served } = await startPool((own) =>
        echo('ok')(own.on('state', listener)),
      );
      served.saveState(Uint8Array.of(1));
      await once(session, 'cookie');
      session.failover();
      expect((await once(element, 'serve-error'))[0]).toBe(failure);
      session.abort();
      expect(await ask(await user.openSession('TestPool', { commits: false }), 'x')).toBe('ok:x');
    });

    test("ends its client's session with the cause", async () => {
      const { session, warnings } = await startPool(ignore);
      session.on('disconnect', listener).failover();
      await expect(session.request('x')).rejects.toMatchObject({ code: 'aborted', cause: failure });
      expect(warnings).toContain('listener threw');
    });
  });
});

describe('cancellation', () => {
  test('an aborted signal fails a request without a failover', async () => {
    const { session } = await startPool(echo('ok'));
    await expect(session.request('x', { signal: AbortSignal.abort() })).rejects.toMatchObject({
      code: 'aborted',
    });
    expect([await ask(session, 'y'), session.state.failovers]).toEqual(['ok:y', 0]);
  });

  test('clients honour an aborted signal, and leave no listener on another', async () => {
    const { registrar } = await startPool(ignore);
    const registrars = [registrar.asapAddress];
    const aborted = { registrars, signal: AbortSignal.abort() };
    await expect(newUser([], aborted).resolve('TestPool')).rejects.toMatchObject({ code: 'closed' });
    await expect(connect<{ add(): void }>('TestPool', aborted).add()).rejects.toMatchObject({
      code: 'closed',
    });
    const { signal } = new AbortController();
    const user = newUser([registrar], { signal });
    await user.openSession('TestPool', { commits: false, signal });
    await user.watch('TestPool', { signal }).next();
    await Promise.all([user[Symbol.asyncDispose](), connect('TestPool', { registrars, signal }).close()]);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  test('no session outlives a client that is closed while it opens', async () => {
    const { registrar } = await startPool(ignore);
    for (let ticks = 0; ticks < 12; ticks++) {
      const user = newUser([registrar]);
      await user.resolve('TestPool');
      const opening = user
        .openSession('TestPool', { commits: false })
        .catch((error: unknown) => (error as RSerPoolError).code);
      for (let tick = 0; tick < ticks; tick++) await Promise.resolve();
      await user.close();
      expect([await opening, user.sessions.size]).toEqual(['closed', 0]);
    }
  });

  test('a destroyed Readable takes no further message, and ends a watch', async () => {
    const { user, session, served } = await startPool(ignore);
    const watch = Readable.from(user.watch('TestPool'));
    const streams = [Readable.from(served).resume(), Readable.from(session).resume(), watch];
    await once(watch, 'data');
    await Promise.all(streams.map((stream) => once(stream.destroy(), 'close')));
    void echo('ok')(served);
    await session.send('x');
    expect((await session[Symbol.asyncIterator]().next()).value?.text()).toBe('ok:x');
  });
});

test('changing returned addresses leaves the cache intact', async () => {
  const { user, session } = await startPool(echo('ok'), { staleCacheMs: 600_000 });
  const addressesOf = (transport: unknown) => (transport as { addresses: string[] }).addresses;
  const resolve = async () => addressesOf((await user.resolve('TestPool'))[0]?.userTransport);
  const addresses = (await resolve()).splice(0);
  addressesOf(session.state.element?.transport).splice(0);
  expect(await resolve()).toEqual(addresses);
});
