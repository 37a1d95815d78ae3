import { describe, expect, it } from 'vitest';
import type { MessageTransport } from '@rserpool/wire';
import { theWorld, VirtualClock } from '../../src/world/virtual-clock.ts';
import { VirtualGroup } from '../../src/world/virtual-group.ts';
import { VirtualNetwork } from '../../src/world/virtual-network.ts';
import { VirtualProtocol } from '../../src/world/virtual-protocol.ts';

const server: MessageTransport = { protocol: 'sctp', port: 3863, use: 'data', addresses: ['server'] };

function setUp(): {
  clock: VirtualClock;
  network: VirtualNetwork;
  protocol: VirtualProtocol<string>;
  seen: string[];
} {
  const clock = new VirtualClock(1);
  const network = new VirtualNetwork(clock, { delay: { kind: 'constant', delayMs: 10 } });
  const protocol = new VirtualProtocol<string>();
  const seen: string[] = [];
  network.observer = {
    onUndeliverable: (from, to, message) =>
      seen.push(`${clock.nowMs} undeliverable ${from}>${to} ${String(message)}`),
    onConnection: (what, remote, node) => seen.push(`${clock.nowMs} ${node.address} ${what} ${remote.port}`),
  };
  return { clock, network, protocol, seen };
}

const quiet = { onUp: () => undefined, onMessage: () => undefined, onDown: () => undefined };

describe('NetworkObserver', () => {
  it('sees what becomes of a connection, and what it does not deliver', () => {
    const { clock, network, protocol, seen } = setUp();
    protocol.listen(network.node('server'), server, () => quiet);
    const channel = protocol.connect(network.node('client'), server, quiet);
    channel.send('delivered');
    clock.runFor(100);
    channel.send('too late');
    network.kill('server', 'machine');
    clock.runUntilIdle();
    channel.send('down');
    expect(seen).toEqual([
      '0 client connect 3863',
      '10 server accept 49152',
      '20 client up 3863',
      '100 undeliverable client>server too late',
      '10100 client lost 3863',
      '10100 undeliverable client>server down',
    ]);
  });
});

describe('VirtualClock', () => {
  it('tells after every event whose it was', () => {
    const { clock, network, protocol } = setUp();
    const ran: string[] = [];
    clock.afterEvent = (owner) =>
      ran.push(owner === network.node('server') ? 'server' : owner === theWorld ? 'world' : 'client');
    let last = '';
    protocol.listen(network.node('server'), server, (channel) => {
      last = 'server';
      return { ...quiet, onMessage: (message) => channel.send(`${message}!`) };
    });
    const channel = protocol.connect(network.node('client'), server, {
      ...quiet,
      onMessage: () => channel.close(),
    });
    channel.send('hello');
    clock.runUntilIdle();
    expect(last).toBe('server');
    // request, accept, up, message, answer, close, close
    expect(ran).toEqual(['world', 'server', 'client', 'server', 'client', 'server', 'client']);
  });

  it('tells what an owner has scheduled', () => {
    const { clock, network } = setUp();
    const group = new VirtualGroup<string>();
    const [a, b] = [network.node('a'), network.node('b')];
    group.join(a, () => undefined);
    a.host().setTimer(50, () => undefined);
    a.host().setTimer(5, () => undefined);
    group.send(b, 'x');
    expect(clock.pendingOf(a).map(({ kind, timeMs }) => `${kind} ${timeMs}`)).toEqual([
      'timer 5',
      'datagram 10',
      'timer 50',
    ]);
    expect(clock.pendingOf(b)).toEqual([]);
  });
});
