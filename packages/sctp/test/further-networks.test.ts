import { describe, expect, test } from 'vitest';
import { MemoryHub, NodeHost } from '../src/index.ts';
import { offeredAddresses, takenAddresses } from '../src/port/further-networks.ts';
import { SctpBench } from './support/sctp-bench.ts';
import type { TestEnd } from './support/test-end.ts';

const own = ['10.1.0.1', '10.1.0.5', '10.2.0.1', '172.17.0.1', 'fd00::1', '127.0.0.1'];
const neighbourOf = (address: string): string | undefined =>
  own.find((one) => one.slice(0, -1) === address.slice(0, -1));
const link = new MemoryHub(new NodeHost()).link(own);
link.routes = { neighbourOf, sourceTo: neighbourOf, isOwn: (address) => own.includes(address) };

test('an INIT offers one address of each other network, and none on loopback', () => {
  expect(offeredAddresses(link, ['10.1.0.1'])).toEqual(['10.2.0.1', '172.17.0.1']);
  expect(offeredAddresses(link, ['127.0.0.1'])).toEqual([]);
});

test.each([
  ['a shared network, once', ['10.2.0.2', '10.2.0.3'], ['10.2.0.2']],
  ['no bridge that both machines have', ['172.17.0.1'], []],
  ['no network that only the peer has', ['192.168.122.1'], []],
  ['not the network of the first path', ['10.1.0.3'], []],
])('the responder takes %s', (_, offered, taken) => {
  expect(takenAddresses(link, offered, ['10.1.0.1', '10.1.0.2'])).toEqual(taken);
});

const pathsOf = (end: TestEnd | undefined): string[] | undefined =>
  end?.association.status().paths.map((path) => `${path.localAddress} > ${path.address} ${path.state}`);

describe('with a stack that takes no offers', () => {
  const ours = { homes: 2, isAttached: true };
  const bothPaths = ['10.0.0.1 > 10.0.0.2 active', '10.1.0.1 > 10.1.0.2 active'];

  test.each([
    ['IPv4', ['10.0.0.', '10.1.0.']],
    ['IPv6', ['fd00::', 'fd01::']],
  ] as const)('the second path needs only the second link, with %s', (_, [one, other]) => {
    const bench = new SctpBench();
    const a = bench.endpoint('A', { at: [`${one}1`, `${other}1`], isAttached: true });
    const z = bench.endpoint('Z', { at: [`${one}2`, `${other}2`] });
    const end = bench.connect(a, { addresses: [`${one}2`] });
    expect(bench.after(1_000).filter((line) => /^A.* INIT/.test(line))).toHaveLength(2);
    bench.lose(/> .1 /, Infinity);
    end.send('x');
    bench.clock.run(1_000);
    expect(z.accepted.map(({ messages }) => messages)).toEqual([['x']]);
    expect(end.association.unacknowledged.messages).toBe(0);
  });

  test('a late answer to the first INIT is ignored', () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A', ours), bench.endpoint('Z', { homes: 2 })];
    bench.double(/INIT ACK/, 5);
    const end = bench.connect(a, { addresses: ['10.0.0.2'] });
    bench.clock.run(1_000);
    expect(pathsOf(end)).toEqual(bothPaths);
    expect(z.accepted[0]?.association.remoteAddresses).toEqual(['10.0.0.1', '10.1.0.1']);
  });

  test.each([0, 5, 15, 25, 35])('both may open at once, %i ms apart', (afterMs) => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A', ours), bench.endpoint('Z', { homes: 2 })];
    const end = bench.connect(a, { addresses: ['10.0.0.2'] });
    bench.clock.run(afterMs);
    const other = bench.connect(z, { addresses: ['10.0.0.1'] });
    bench.clock.run(5_000);
    expect([end.events[0], other.events[0], pathsOf(end)]).toEqual(['up', 'up', bothPaths]);
  });

  test('a peer that refuses the further address gets one path, and the other is not called active', () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A', { isAttached: true }), bench.endpoint('Z', { homes: 2 })];
    bench.connect(a, { addresses: ['10.0.0.2'] });
    bench.clock.run(1_000);
    a.gain('10.1.0.1', 'A2');
    bench.lose(/HEARTBEAT$/); // by which the peer would learn that its association is gone
    const end = bench.connect(a.restart(), { addresses: ['10.0.0.2'] });
    bench.clock.run(1_000);
    expect(z.accepted[0]?.events).toContain('down restarted');
    expect(pathsOf(end)).toEqual(['10.0.0.1 > 10.0.0.2 active', '10.0.0.1 > 10.1.0.2 unconfirmed']);
  });

  test('a shared network is found behind many addresses that are of no use', () => {
    const bench = new SctpBench();
    const a = bench.endpoint('A', ours);
    const bridges = [17, 18, 19, 20].map((network) => `172.${network}.0.1`);
    const z = bench.endpoint('Z', { at: ['10.0.0.2', ...bridges, '10.1.0.2'] });
    bench.connect(z, { addresses: ['10.0.0.1'] });
    bench.clock.run(1_000);
    expect(a.accepted[0]?.association.localAddresses).toEqual(['10.0.0.1', '10.1.0.1']);
  });
});

test('two of our stacks need one INIT', () => {
  const bench = new SctpBench();
  const options = { homes: 2, isAttached: true };
  const [a] = [bench.endpoint('A', options), bench.endpoint('Z', options)];
  const end = bench.connect(a, { addresses: ['10.0.0.2'] });
  expect(bench.after(1_000).filter((line) => /^A.* INIT/.test(line))).toHaveLength(1);
  expect(pathsOf(end)).toEqual(['10.0.0.1 > 10.0.0.2 active', '10.1.0.1 > 10.1.0.2 active']);
});

test('a late INIT ACK from an address that the peer then leaves out does not end the association', () => {
  const bench = new SctpBench();
  const a = bench.endpoint('A');
  const z = bench.endpoint('Z', { homes: 2, isAttached: true });
  bench.hold(/Z1 > A INIT ACK/, 1_500);
  const end = bench.connect(a, z);
  bench.clock.run(3_000);
  expect([end.events, z.accepted[0]?.events]).toEqual([['up'], []]);
});
