import { VirtualClock } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { MemoryHub, SctpEndpoint, nodeHmac } from '../src/index.ts';
import type { PacketLink, SctpHost } from '../src/index.ts';

const messageBytes = 1_000_000;

/** An association over a path that silently drops larger packets. Within one machine, IP can fragment them. */
function pathOf(network: {
  mtuBytes: number;
  isLocal?: boolean;
}): (sizeBytes?: number) => { maxPacketBytes: number | undefined; receivedBytes: number; lost: number } {
  const { isLocal = false } = network;
  const clock = new VirtualClock(1);
  const random = clock.randomStream('tags');
  const host: SctpHost = {
    nowMs: () => clock.nowMs,
    setTimer: (delayMs, onExpiry) => clock.setTimer(delayMs, onExpiry),
    randomUint32: () => random.nextUint32(),
    authenticate: (key, data) => nodeHmac('sha256', key, data),
    log: () => undefined,
  };
  const hub = new MemoryHub(host, () => [1]);
  const seen = { receivedBytes: 0, lost: 0 };
  const handler = {
    onMessage: ({ data }: { data: Uint8Array }) => void (seen.receivedBytes += data.length),
    onDown: () => undefined,
  };
  const open = (address: string): SctpEndpoint => {
    const below = hub.link([address]);
    const link: PacketLink = {
      localAddresses: [address],
      routes: { isOwn: () => isLocal, sourceTo: () => address },
      udpPortsToTry: () => [0],
      maxPacketBytes: () => 1_200,
      nextPacketBytes: (_address, sizeBytes) => [1_400, 4_000, 9_000].find((next) => next > sizeBytes),
      send: (packet, from, to, fragmentation) => {
        if (packet.length <= network.mtuBytes || (isLocal && fragmentation === 'allow'))
          below.send(packet, from, to);
        else seen.lost += 1;
      },
    };
    const endpoint = new SctpEndpoint(host, link, { port: 7, accept: () => handler });
    below.attach(7, endpoint);
    return endpoint;
  };
  open('10.0.0.2');
  const association = open('10.0.0.1').connect({ addresses: ['10.0.0.2'], port: 7 }, handler);
  return (sizeBytes = messageBytes) => {
    association.send({ data: new Uint8Array(sizeBytes) });
    clock.runTo(clock.nowMs + 10_000);
    return { ...seen, maxPacketBytes: association.status().paths[0]?.maxPacketBytes };
  };
}

test('a little data sends no probes', () => {
  expect(pathOf({ mtuBytes: 1_200 })(30_000)).toEqual({
    maxPacketBytes: 1_200,
    receivedBytes: 30_000,
    lost: 0,
  });
});

test('the largest size that arrives is used, and only three probes are lost', () => {
  const send = pathOf({ mtuBytes: 4_000 });
  for (let times = 0; times < 4; times += 1) send();
  expect(send()).toEqual({ maxPacketBytes: 4_000, receivedBytes: 5 * messageBytes, lost: 3 });
});

test.each([false, true])(
  'when the MTU falls in silence, all arrives, and the new one is found; on one machine: %s',
  (isLocal) => {
    const network = { mtuBytes: 9_000, isLocal };
    const send = pathOf(network);
    send();
    expect(send().maxPacketBytes).toBe(9_000);
    network.mtuBytes = 1_500;
    expect(send()).toMatchObject({ maxPacketBytes: 1_400, receivedBytes: 3 * messageBytes });
  },
);
