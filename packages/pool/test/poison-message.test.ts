import { setTimeout as sleep } from 'node:timers/promises';
import { SessionEngine } from '@rserpool/pool-engine';
import type { AssociationHandler, ElementSelector, FailoverStarted } from '@rserpool/pool-engine';
import { until } from '@rserpool/testkit/until';
import { poolHandle, textBytes } from '@rserpool/wire';
import type { MessageTransport } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { Network } from '../src/network/network.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

const deaf: AssociationHandler = {
  onUp: () => undefined,
  onMessage: () => undefined,
  onWritable: () => undefined,
  onDown: () => undefined,
};

/** Elements that die, over real sockets, before they have acknowledged anything. */
async function deadlyEndpoints(network: Network, scheme: string, count: number): Promise<MessageTransport[]> {
  const any = await network.resolve(`${scheme}://127.0.0.1`, 'test', 'any port');
  const endpoints = Array.from({ length: count }, () =>
    network.listen(any, (association) => {
      association.pause();
      // SCTP acknowledges the first message at once, whether or not it was read; TCP must have shaken hands.
      if (association.local.protocol === 'sctp') setImmediate(() => association.abort());
      else setTimeout(() => association.abort(), 30);
      return deaf;
    }),
  );
  return (await Promise.all(endpoints)).map(({ local }) => local);
}

test.each(['TCP', 'SCTP'])(
  '%s hands back the very message each time, so that it is counted and given up after three elements',
  async (protocol) => {
    const network = await Network.open({});
    const transports = await deadlyEndpoints(network, protocol.toLowerCase(), 4);
    const selector: ElementSelector = {
      select: (_pool, onResult, { exclude }) => {
        const found = [...transports.entries()].find(([elementId]) => !exclude.has(elementId));
        if (found === undefined) onResult({ ok: false, reason: 'no-element' });
        else onResult({ ok: true, element: { elementId: found[0], userTransport: found[1] } });
        return { cancel: () => undefined };
      },
      prepare: () => undefined,
      reportFailure: () => undefined,
    };
    const failovers: FailoverStarted[] = [];
    const session = new SessionEngine(
      {
        host: network.host,
        poolHandle: poolHandle('TestPool'),
        selector,
        connectElement: (remote, handler) => network.transport.connect(remote, handler),
        maxDeliveryAttempts: 3,
      },
      {
        onOpen: () => undefined,
        onMessage: () => undefined,
        onFailover: (event) => failovers.push(event),
        onResumed: () => undefined,
        onCookie: () => undefined,
        onCookieRejected: () => undefined,
        onWritable: () => undefined,
        onClosed: () => undefined,
      },
    );
    const poison = { payloadProtocolId: 7, streamId: 0, data: textBytes('poison') };
    session.send(poison);
    session.open();
    await until(() => failovers.length >= 3);
    session.abort();
    failovers.length = 3; // without the message it goes on looking for an element
    expect(failovers.map(({ undelivered }) => undelivered)).toEqual([[], [], [poison]]);
    expect(failovers.map(({ notResent }) => notResent)).toEqual([[], [], [poison]]);
  },
);

test.each([1, 2])('a poison request is given up despite %i awaited closes in finally', async (closes) => {
  const registrar = await startRegistrar();
  const received: string[] = [];
  for (let count = 0; count < 3; count++)
    await startElement([registrar], {
      pool: 'Parsers',
      async serve(session) {
        try {
          for await (const message of session) {
            received.push(message.text());
            session.saveState(message.data);
            await session.send(typeof JSON.parse(message.text()));
          }
        } finally {
          for (let done = 0; done < closes; done++) await session.close();
        }
      },
    });
  const session = await newUser([registrar]).openSession('Parsers', {
    commits: false,
    maxDeliveryAttempts: 2,
  });
  await expect(session.request('{')).rejects.toMatchObject({ code: 'gave-up' });
  expect((await session.request('1')).text()).toBe('number');
  expect(received).toEqual(['{', '{', '1']);
});

test('a request is given up if serve fails before it reads, and closes in finally', async () => {
  const registrar = await startRegistrar();
  for (let count = 0; count < 3; count++)
    await startElement([registrar], {
      pool: 'Orders',
      async serve(session) {
        try {
          await sleep(50);
          throw new Error('the database is down');
        } finally {
          await session.close();
        }
      },
    });
  const session = await newUser([registrar]).openSession('Orders', {
    commits: false,
    maxDeliveryAttempts: 2,
  });
  await expect(session.request('tea')).rejects.toThrow('[gave-up]');
});
