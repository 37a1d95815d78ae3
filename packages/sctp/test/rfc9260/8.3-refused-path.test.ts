import { describe, expect, test } from 'vitest';
import { SctpBench } from '../support/sctp-bench.ts';

/** The round trip is known on all paths. */
function measuredPair(bench: SctpBench, homes = 1): ReturnType<SctpBench['pair']> {
  const pair = bench.pair({ homes }, { homes });
  for (const address of pair.z.addresses) pair.endA.association.requestHeartbeat(address);
  bench.clock.run(500);
  bench.talk();
  return pair;
}

describe('a path where the machine of the peer refuses packets is asked at once (RFC 9260 section 8.3)', () => {
  test('the peer was killed: the association ends with the second HEARTBEAT that nobody answers', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench);
    bench.lose(/Z > A/, Infinity);
    z.endpoint.close();
    bench.talk();
    a.hearRefusal(z.addresses[0]);
    expect(bench.after(47)).toEqual(['A > Z HEARTBEAT', 'A > Z HEARTBEAT']);
    expect(endA.events).toEqual(['up']);
    bench.clock.run(2);
    expect(endA.events.at(-1)).toBe('down lost');
    expect([a.watched, bench.clock.timerCount]).toEqual([[], 0]);
  });

  test.each([
    ['one of the HEARTBEATs is answered', 10, /Z > A HEARTBEAT ACK/, 1],
    ['the path is long', 200, /nothing/, 0],
  ])('the refusal was forged: the association lives when %s', (_when, delayMs, lost, times) => {
    const bench = new SctpBench(delayMs);
    const { a, z, endA } = measuredPair(bench);
    bench.lose(lost, times);
    for (let count = 0; count < 1_000; count += 1) a.hearRefusal(z.addresses[0]);
    expect(bench.after(2_000).filter((line) => line === 'A > Z HEARTBEAT').length).toBeLessThanOrEqual(2);
    expect([endA.events, a.watched]).toEqual([['up'], [...z.addresses]]);
  });

  test('who has never answered a probe may be a busy process behind an address translation: it gets more than RTO.Initial for each', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench);
    bench.lose(/Z > A/, Infinity);
    a.hearRefusal(z.addresses[0], false);
    bench.clock.run(2_999);
    expect(endA.events).toEqual(['up']);
    bench.clock.run(2);
    expect(endA.events.at(-1)).toBe('down lost');
  });

  test('the accepting side ignores refusals until a probe has been answered, because a NAT refuses them all', () => {
    const bench = new SctpBench();
    const { a, z, endZ } = measuredPair(bench);
    bench.lose(/A > Z/, Infinity);
    z.hearRefusal(a.addresses[0], false);
    expect(bench.after(20_000)).toEqual([]);
    expect(endZ.downAtMs).toBeUndefined();
    z.hearRefusal(a.addresses[0]);
    bench.clock.run(50);
    expect(endZ.events.at(-1)).toBe('down lost');
  });

  test('a peer with two addresses is lost when neither answers', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench, 2);
    const [first, second = ''] = z.addresses;
    bench.lose(/Z. > A/, Infinity);
    a.hearRefusal(first);
    bench.clock.run(200);
    expect(endA.events.at(-1)).toBe(`path ${first} inactive`);
    a.hearRefusal(second);
    bench.clock.run(200);
    expect(endA.events.at(-1)).toBe('down lost');
  });

  test('an address that is not confirmed is not watched: it may be a victim that the peer has named', () => {
    const bench = new SctpBench();
    const { a, peer } = bench.pairWithPeer({ homes: 2 }, { homes: 2 });
    bench.clock.run(5_000);
    expect(a.watched).toEqual([peer.addresses[0]]);
  });
});

describe('a refusal that the link confirms by a second sign', () => {
  test('ends the association after one round trip of 20 ms, instead of two', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench);
    bench.lose(/Z > A/, Infinity);
    a.hearRefusal(z.addresses[0]);
    bench.clock.run(5);
    a.hearConfirmation(z.addresses[0]);
    bench.clock.run(18);
    expect(endA.events).toEqual(['up']);
    bench.clock.run(2);
    expect(endA.events.at(-1)).toBe('down lost');
  });

  test('spares a living peer that answers the first HEARTBEAT', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench);
    a.hearRefusal(z.addresses[0]);
    a.hearConfirmation(z.addresses[0]);
    bench.clock.run(2_000);
    expect(endA.events).toEqual(['up']);
  });

  test('spares a blocked peer that has answered between the two signs', () => {
    const bench = new SctpBench();
    const { a, z, endA } = measuredPair(bench);
    a.hearRefusal(z.addresses[0]);
    bench.clock.run(21);
    bench.hold(/Z > A/, 1_000);
    a.hearConfirmation(z.addresses[0]);
    bench.clock.run(900);
    expect(endA.events).toEqual(['up']);
  });
});

test('data makes the association ask whether the process of the peer is still there', () => {
  const bench = new SctpBench();
  const { a, z, endA } = measuredPair(bench);
  expect(a.questions).toBe(0);
  for (const byte of [1, 2]) endA.association.send({ data: Uint8Array.of(byte) });
  bench.clock.run(100);
  expect([a.questions, z.questions]).toEqual([1, 0]);
});

describe('an INIT to a machine that refuses packets does not wait for T1-init (section 5.1)', () => {
  test('nobody is there: the peer is unreachable after three INITs to each of its addresses', () => {
    const bench = new SctpBench();
    const a = bench.endpoint('A');
    const z = bench.endpoint('Z', { homes: 2 });
    bench.lose(/A > Z/, Infinity);
    const end = bench.connect(a, z);
    for (const address of z.addresses) {
      bench.clock.run(20);
      a.hearRefusal(address);
    }
    const round = ['A > Z1 INIT (lost)', 'A > Z2 INIT (lost)'];
    expect(bench.after(299)).toEqual([...round, ...round, ...round]);
    expect(end.events).toEqual([]);
    bench.clock.run(2);
    expect(end.events).toEqual(['down unreachable']);
    expect([a.watched, bench.clock.timerCount]).toEqual([[], 0]);
  });

  test('the application hears of it once every address has refused a probe, and then the INIT itself', () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A'), bench.endpoint('Z', { homes: 2 })];
    bench.lose(/A > Z/, Infinity);
    const end = bench.connect(a, z);
    const heardAfterEach = [...z.addresses, ...z.addresses].map((address) => {
      a.hearRefusal(address);
      return end.connectRefusals;
    });
    expect([heardAfterEach, end.events]).toEqual([[0, 0, 0, 1], []]);
    bench.clock.run(1_000);
    expect([end.connectRefusals, end.events, a.watched]).toEqual([1, ['down unreachable'], []]);
  });

  test('a firewall refused the probe, and the peer is far away: the association comes up', () => {
    const bench = new SctpBench(140);
    const a = bench.endpoint('A');
    const end = bench.connect(a, bench.endpoint('Z'));
    a.hearRefusal('10.0.0.2');
    bench.clock.run(1_000);
    expect(end.events).toEqual(['up']);
  });

  test('the peer starts and connects just before we would give up: both sides get one association', () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A'), bench.endpoint('Z')];
    bench.lose(/A > Z INIT$/, 2);
    bench.hold(/A > Z INIT$/, 85); // it waits in the socket of a process that is starting
    const endA = bench.connect(a, z);
    a.hearRefusal(z.addresses[0]);
    bench.clock.run(285);
    const endZ = bench.connect(z, a);
    bench.clock.run(100);
    expect([endA.events, endZ.events, a.accepted.length]).toEqual([['up'], ['up'], 0]);
  });

  test('both sides connect, and only their INITs get through: both give up', () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A'), bench.endpoint('Z')];
    bench.lose(/INIT ACK/, Infinity);
    const ends = [bench.connect(a, z), bench.connect(z, a)];
    a.hearRefusal(z.addresses[0]);
    z.hearRefusal(a.addresses[0]);
    bench.clock.run(2_000);
    expect(ends.map(({ events }) => events)).toEqual([['down unreachable'], ['down unreachable']]);
  });

  test("without retransmissions left, the peer's INIT does not shorten the wait", () => {
    const bench = new SctpBench();
    const [a, z] = [bench.endpoint('A'), bench.endpoint('Z')];
    bench.lose(/A > Z/, Infinity);
    const end = bench.connect(a, z, { parameters: { maxInitRetransmissions: 0 } });
    a.hearRefusal(z.addresses[0]);
    bench.clock.run(150);
    bench.connect(z, a);
    bench.clock.run(149);
    expect(end.events).toEqual([]);
    bench.clock.run(2);
    expect(end.events).toEqual(['down unreachable']);
  });

  test('an address that says nothing still has its time, and as many INITs as without the others', () => {
    const bench = new SctpBench();
    const a = bench.endpoint('A');
    const z = bench.endpoint('Z', { homes: 2 });
    bench.lose(/Z. > A/, Infinity);
    const end = bench.connect(a, z, { parameters: { maxInitRetransmissions: 2, rtoInitialMs: 1_000 } });
    a.hearRefusal(z.addresses[0]);
    expect(bench.after(6_900).filter((line) => line === 'A > Z2 INIT').length).toBe(3);
    expect(end.events).toEqual([]);
    bench.clock.run(200);
    expect(end.events).toEqual(['down unreachable']);
  });
});
