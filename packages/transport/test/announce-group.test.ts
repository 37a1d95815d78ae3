import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { lacks, missingLoopbackMulticast, missingPosix } from '@rserpool/testkit/needs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TransportError } from '@rserpool/pool-engine';
import type { AnnounceGroupOptions, DatagramSource } from '../src/udp-multicast/announce-group.ts';
import { openAnnounceGroup } from '../src/udp-multicast/announce-group.ts';
import { unusedPort } from './support/unused-port.ts';

const cannotBindGroup = lacks(missingPosix('sockets that are bound to a multicast group'));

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

/** announce-group.system.test.ts repeats this file in a network of its own, since loopback has no multicast for IPv6. */
const addresses = process.env['MULTICAST_ADDRESSES']?.split(',') ?? ['127.0.0.1'];

for (const on of addresses) {
  const [family, group] = isIP(on) === 4 ? ['IPv4', '239.0.0.50'] : ['IPv6', 'ff02::133'];
  describe.skipIf(lacks(await missingLoopbackMulticast()))(`announcements over ${family} on ${on}`, () => {
    it('reach every member on the port, including the sender, with their source', async () => {
      const port = await unusedPort();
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
      const [port, sourcePort] = [await unusedPort(), await unusedPort()];
      const member = await join({ group, port, interfaces: [on], sourcePort });
      member.send('x');
      expect((await member.until(1))[0]?.source.port).toBe(sourcePort);
    });

    it('are not received after leaving', async () => {
      const port = await unusedPort();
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
    if (on !== '127.0.0.1')
      it('are not received on this machine without loopback', async () => {
        const port = await unusedPort();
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

  it.skipIf(cannotBindGroup)('reports a port that another process uses exclusively', async () => {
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
