import type { AssociationHandler } from '@rserpool/pool-engine';
import { MemoryHub, nodeHmac } from '@rserpool/sctp';
import type { MemoryLink, SctpHost } from '@rserpool/sctp';
import type { MessageTransport } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { OwnSctpTransport } from '../src/sctp-udp/own-sctp-transport.ts';
import type { TakenPort } from '../src/sctp-udp/sctp-links.ts';

const server = '10.0.0.1';
const clients = '10.0.0.2';
const port = 3_863;
const associations = 1_000;
/** A busy machine reads this many packets per second, and buffers this many. The rest is lost. */
const packetsPerSecond = 2_000;
const bufferedPackets = 2_000;

class Host extends VirtualHost implements SctpHost {
  authenticate(key: Uint8Array, data: Uint8Array): Uint8Array {
    return nodeHmac('sha256', key, data);
  }
}

test('1,000 idle associations survive a busy machine that reads no packet for a second', async () => {
  const clock = new VirtualClock(1);
  const host = new Host(clock, 'host');
  let isBusy = false;
  /** When all buffered packets will have been read. */
  let idleAtMs = 0;
  const hub = new MemoryHub(host, () => {
    if (!isBusy) return [0.1];
    const waitMs = Math.max(0, idleAtMs - clock.nowMs);
    if (waitMs * packetsPerSecond > bufferedPackets * 1_000) return [];
    idleAtMs = clock.nowMs + waitMs + 1_000 / packetsPerSecond;
    return [idleAtMs - clock.nowMs];
  });
  const transportAt = (address: string): OwnSctpTransport => {
    const link: MemoryLink = hub.link([address]);
    const taken = (wanted: number): TakenPort => ({ link, port: wanted, giveBack: () => undefined });
    const links = { forClient: () => taken(link.allocatePort()), forEndpoint: () => taken(port) };
    return new OwnSctpTransport({ host, links, limits: undefined, timing: undefined });
  };
  const remote: MessageTransport = { protocol: 'sctp', port, use: 'data-control', addresses: [server] };
  let up = 0;
  const downs: string[] = [];
  const handler: AssociationHandler = {
    onUp: () => (up += 1),
    onMessage: () => undefined,
    onWritable: () => undefined,
    onDown: (reason) => downs.push(reason),
  };
  await transportAt(server).listen(remote, () => handler);
  const transport = transportAt(clients);
  for (let opened = 0; opened < associations; opened += 1) {
    transport.connect(remote, handler);
    clock.runFor(1);
  }
  clock.runFor(10_000);
  expect([up, downs.length]).toEqual([associations, 0]);

  isBusy = true;
  idleAtMs = clock.nowMs + 1_000;
  clock.runFor(30_000);
  expect(downs.length).toBe(0);
}, 300_000);
