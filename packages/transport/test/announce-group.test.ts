import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { lacks } from '@rserpool/testkit/needs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TransportError } from '@rserpool/core';
import type { AnnounceGroupOptions, DatagramSource } from '../src/udp-multicast/announce-group.ts';
import { openAnnounceGroup } from '../src/udp-multicast/announce-group.ts';

interface Datagram {
  readonly text: string;
  readonly source: DatagramSource;
}

/** A member of a group that records all datagrams. */
class Member {
  readonly received: Datagram[] = [];
  #waiting: (() => void)[] = [];

  record = (data: Uint8Array, source: DatagramSource): void => {
    this.received.push({ text: new TextDecoder().decode(data), source });
    for (const resolve of this.#waiting.splice(0)) resolve();
  };

  async until(count: number): Promise<readonly Datagram[]> {
    while (this.received.length < count) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    return this.received;
  }
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** A free UDP port. */
async function freePort(): Promise<number> {
  const socket = createSocket('udp4').bind(0);
  await once(socket, 'listening');
  const { port } = socket.address();
  socket.close();
  return port;
}

/** Opens a group until the end of the test. */
async function join(
  options: Omit<AnnounceGroupOptions, 'onDatagram'>,
): Promise<Member & { send(text: string): void; leave(): void }> {
  const member = new Member();
  const group = await openAnnounceGroup({ ttl: 1, ...options, onDatagram: member.record });
  onTestFinished(() => group.close());
  return Object.assign(member, {
    send: (text: string) => group.send(bytes(text)),
    leave: () => group.close(),
  });
}

/** The reason why multicast does not work on an interface of this machine; undefined if it works. */
async function whyNoMulticast(group: string, on: string): Promise<string | undefined> {
  const member = new Member();
  let refusal: string | undefined;
  try {
    const log = (_level: string, event: string, fields?: Readonly<Record<string, unknown>>): void => {
      refusal = `${event}: ${String(fields?.['text'])}`;
    };
    const opened = await openAnnounceGroup({
      group,
      port: await freePort(),
      interfaces: [on],
      onDatagram: member.record,
      log,
    });
    opened.send(bytes('probe'));
    await Promise.race([member.until(1), new Promise((resolve) => setTimeout(resolve, 500))]);
    opened.close();
  } catch (error) {
    return String(error);
  }
  return member.received.length > 0 ? undefined : (refusal ?? 'a datagram that was sent did not come back');
}

interface Place {
  readonly family: string;
  readonly group: string;
  readonly on: string;
  readonly isLoopback: boolean;
}

const external = (family: string): Place[] => {
  const address = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find((entry) => entry.family === family && !entry.internal)?.address;
  const group = family === 'IPv4' ? '239.0.0.50' : 'ff02::133';
  return address === undefined ? [] : [{ family, group, on: address, isLoopback: false }];
};
const places: Place[] = [
  { family: 'IPv4', group: '239.0.0.50', on: '127.0.0.1', isLoopback: true },
  { family: 'IPv6', group: 'ff02::133', on: '::1', isLoopback: true },
  ...external('IPv4'),
  ...external('IPv6'),
];

for (const { family, group, on, isLoopback } of places) {
  const reason = await whyNoMulticast(group, on);
  // Every Linux has IPv4 multicast on loopback; the others depend on the machine's network.
  if (on === '127.0.0.1') lacks(reason);
  else if (reason !== undefined) console.log(`skipped: multicast over ${family} on ${on}: ${reason}`);
  describe.skipIf(reason !== undefined)(`announcements over ${family} on ${on}`, () => {
    it('reach every member on the port, including the sender, with their source', async () => {
      const port = await freePort();
      const [first, second] = [
        await join({ group, port, interfaces: [on] }),
        await join({ group, port, interfaces: [on] }),
      ];
      first.send('from the first');
      await first.until(1);
      await second.until(1);
      second.send('from the second');
      for (const member of [first, second]) {
        const received = await member.until(2);
        expect(received.map(({ text }) => text)).toEqual(['from the first', 'from the second']);
        for (const { source: from } of received) {
          expect(isIP(from.address)).toBe(family === 'IPv4' ? 4 : 6);
          expect(from.port).not.toBe(port);
        }
        expect(received[0]?.source.port).not.toBe(received[1]?.source.port);
      }
    });

    it('come from the chosen source port', async () => {
      const [port, sourcePort] = [await freePort(), await freePort()];
      const member = await join({ group, port, interfaces: [on], sourcePort });
      member.send('x');
      expect((await member.until(1))[0]?.source.port).toBe(sourcePort);
    });

    it('are not received after leaving', async () => {
      const port = await freePort();
      const [member, gone] = [
        await join({ group, port, interfaces: [on] }),
        await join({ group, port, interfaces: [on] }),
      ];
      gone.leave();
      gone.send('dropped');
      member.send('received');
      expect((await member.until(1)).map(({ text }) => text)).toEqual(['received']);
      expect(gone.received).toEqual([]);
    });

    // On the loopback interface, datagrams always come back.
    it.skipIf(isLoopback)('are not received on this machine without loopback', async () => {
      const port = await freePort();
      const member = await join({ group, port, interfaces: [on] });
      const silent = await join({ group, port, interfaces: [on], loopback: false });
      silent.send('not looped back');
      member.send('received');
      expect((await silent.until(1)).map(({ text }) => text)).toEqual(['received']);
    });
  });
}

describe('openAnnounceGroup', () => {
  const wrong: [string, string, Partial<AnnounceGroupOptions>][] = [
    ['an address that is not multicast', 'invalid-argument', { group: '10.0.0.1' }],
    ['no address', 'invalid-argument', { group: 'ffoo' }],
    ['port 0', 'invalid-argument', { port: 0 }],
    ['TTL -1', 'invalid-argument', { ttl: -1 }],
    ['an interface that does not exist', 'address-not-available', { interfaces: ['nowhere0'] }],
  ];
  it.each(wrong)('refuses %s: %s', async (_what, code, changes) => {
    const options = { group: '239.0.0.50', port: 3863, onDatagram: () => undefined, ...changes };
    const error: unknown = await openAnnounceGroup(options).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    expect(error).toBeInstanceOf(TransportError);
    expect(error).toMatchObject({ code });
  });

  it('reports a port that another process uses exclusively', async () => {
    const socket = createSocket('udp4').bind(0, '239.0.0.50');
    await once(socket, 'listening');
    const { port } = socket.address();
    const opening = openAnnounceGroup({
      group: '239.0.0.50',
      port,
      interfaces: ['127.0.0.1'],
      onDatagram: () => undefined,
    });
    const error: unknown = await opening.catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'address-in-use' });
    expect((error as TransportError).cause).toBeInstanceOf(Error);
    socket.close();
  });
});
