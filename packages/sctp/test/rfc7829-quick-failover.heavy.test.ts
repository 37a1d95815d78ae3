import { describe, expect, test } from 'vitest';
import type { ProtocolParameters } from '../src/port/protocol-parameters.ts';
import { SctpBench } from './support/sctp-bench.ts';
import type { TestEnd } from './support/test-end.ts';

/** Two machines on two networks. A packet takes the link of its destination. */
class TwoLinks {
  readonly bench = new SctpBench();
  readonly ends: { readonly opener: TestEnd; readonly acceptor: TestEnd };

  constructor(parameters: Partial<ProtocolParameters> = {}) {
    const options = { homes: 2, isAttached: true, parameters };
    const { endA, endZ } = this.bench.pair(options, options);
    this.ends = { opener: endA, acceptor: endZ };
  }

  /** @returns repairs it */
  cut(link: number | '.', towards = '.'): () => void {
    return this.bench.lose(new RegExp(`> ${towards}${link} `), Infinity);
  }

  /** How long a message and its echo take. */
  echoMs(asker: 'opener' | 'acceptor' = 'opener'): number {
    const { clock } = this.bench;
    const [one, other] = [this.ends[asker], this.ends[asker === 'opener' ? 'acceptor' : 'opener']];
    const startMs = clock.nowMs;
    const before = one.messages.length;
    other.reaction = () => void other.send('echo');
    one.reaction = () => undefined;
    one.send('x');
    while (one.messages.length === before && clock.nowMs < startMs + 100_000) clock.run(10);
    return clock.nowMs - startMs;
  }
}

describe.each(['opener', 'acceptor'] as const)('with no option, a message of the %s', (asker) => {
  test.each([
    ['in both directions', '.'],
    ['towards the opener', 'A'],
    ['towards the acceptor', 'Z'],
  ])('is answered within a second when a link is cut %s', (_, towards) => {
    for (const link of [1, 2])
      for (const idleMs of [0, 20_000, 100_000]) {
        const network = new TwoLinks();
        network.cut(link, towards);
        network.bench.clock.run(idleMs);
        for (let count = 0; count < 10; count += 1) {
          expect(network.echoMs(asker)).toBeLessThan(1_000);
          network.bench.clock.run(700);
        }
      }
  });
});

test.each([1_500, 4_000, 5_000, 90_000])(
  'after an outage of %i ms the first link is used again at once, and needs the second no more',
  (outageMs) => {
    const network = new TwoLinks();
    const { bench } = network;
    const repair = network.cut(1);
    network.echoMs();
    bench.clock.run(outageMs);
    repair();
    bench.after(1_100);
    network.cut(2);
    expect(network.echoMs()).toBe(20);
    expect(bench.talk().filter((line) => line.includes('DATA'))).toEqual([
      expect.stringMatching(/^A1 > Z1 /),
      expect.stringMatching(/^Z1 > A1 /),
    ]);
  },
);

test('an address that was gone while its interface was down is used again', () => {
  const bench = new SctpBench();
  const options = { homes: 2, isAttached: true };
  const { a, endA } = bench.pair(options, options);
  a.loseAddress('10.0.0.1');
  a.gain('10.0.0.1', 'A1');
  a.endpoint.onAddressesGone();
  expect(endA.association.status().paths.map(({ localAddress }) => localAddress)).toEqual([
    '10.0.0.1',
    '10.1.0.1',
  ]);
});

test('a link that came up after the handshake takes over', () => {
  const bench = new SctpBench();
  const options = { homes: 2, isAttached: true };
  const repair = bench.lose(/> .2 /, Infinity);
  const { endA, endZ } = bench.pair(options, options);
  bench.clock.run(200_000);
  repair();
  bench.lose(/> .1 /, Infinity);
  endA.send('x');
  bench.clock.run(3_100);
  expect(endZ.messages).toEqual(['x']);
});

test.each([true, false])(
  'an outage of both links is survived no worse than without it; busy: %s',
  (isBusy) => {
    const lifeMs = (parameters: Partial<ProtocolParameters>): number => {
      const network = new TwoLinks(parameters);
      network.cut('.');
      if (isBusy) network.ends.opener.send('x');
      network.bench.clock.run(1_000_000);
      return network.ends.opener.downAtMs ?? NaN;
    };
    expect(lifeMs({})).toBeGreaterThanOrEqual(lifeMs({ quickFailover: false }));
  },
);

test('quickFailover: false tries the primary path first until it is inactive', () => {
  const network = new TwoLinks({ quickFailover: false });
  network.cut(1, 'Z');
  expect([network.echoMs(), network.echoMs(), network.echoMs()]).toEqual([1_020, 2_020, 4_020]);
});

test.each([
  [{ rtoMinMs: 1_000 }, 1_020],
  [{ rtoMinMs: 1_000, failoverMarginMs: 100 }, 140],
])('%j is kept to', (parameters, expectedMs) => {
  const network = new TwoLinks(parameters);
  network.cut(1);
  expect(network.echoMs()).toBe(expectedMs);
});

test('a delayed acknowledgement is no failure', () => {
  const { bench, ends } = new TwoLinks();
  for (let count = 0; count < 20; count += 1) {
    ends.opener.send('x');
    bench.clock.run(3_000);
  }
  expect(ends.opener.association.status().counters.retransmissionTimeouts).toBe(0);
});
