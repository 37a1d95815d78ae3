import dns, { type RecordType } from 'dns-packet';
import type { Policy } from 'rserpool';
import { describe, expect, test } from 'vitest';
import { dnsResponse } from '../src/engines/dns-response.ts';
import { Pace } from '../src/engines/dns-order.ts';
import type { Server } from '../src/engines/server.ts';
import { Zone } from '../src/index.ts';
import { balancerOf, server } from './servers.ts';

const four = (number: number): string => `10.0.${number >> 8}.${number & 0xff}`;
const six = (number: number): string => `2001:db8::${number}`;
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

function serversOf(count: number, families = [four], policyOf?: (number: number) => Policy): Server[] {
  return upTo(count).map((number) => {
    const hosts = families.map((family) => family(number));
    return { ...server(number, policyOf?.(number), hosts[0]), hosts };
  });
}

function publish(servers: readonly Server[]) {
  const balancer = balancerOf(servers);
  return { balancer, zone: new Zone('pool', 1, [['web', { isKnown: true, balancer }]]) };
}

function firstAddress(zone: Zone, type: RecordType): unknown {
  const [first] = zone.answer({ name: 'web.pool', type, class: 'IN' }).answers ?? [];
  return first !== undefined && 'data' in first && first.data;
}

/** How often each address comes first for a resolver that asks for both types `repeats` times, and uses the last answer. */
function countFirst(zone: Zone, type: 'A' | 'AAAA', lookups: number, repeats: number): Map<unknown, number> {
  const counts = new Map<unknown, number>();
  for (let query = 1; query <= lookups * repeats; query++) {
    const first = { A: firstAddress(zone, 'A'), AAAA: firstAddress(zone, 'AAAA') }[type];
    if (query % repeats === 0) counts.set(first, (counts.get(first) ?? 0) + 1);
  }
  return counts;
}

describe('the first address', () => {
  test('reaches every place of a round of up to 200 within 15 rounds of lookups, with up to 16 queries for each', () => {
    const starved: string[] = [];
    for (const size of upTo(200))
      for (const repeats of upTo(16)) {
        const [pace, places] = [new Pace(), new Set<number>()];
        for (let query = 1, place = 0; query <= 15 * size * repeats && places.size < size; query++) {
          place = (place + pace.nextTurns(size)) % size;
          if (query % repeats === 0) places.add(place);
        }
        if (places.size < size) starved.push(`${size} servers, ${repeats} queries`);
      }
    expect(starved).toEqual([]);
  });

  test.each([
    { count: 26, families: [four], type: 'A', repeats: 2 },
    { count: 40, families: [four], type: 'A', repeats: 4 },
    { count: 18, families: [six], type: 'AAAA', repeats: 2 },
    { count: 14, families: [four, six], type: 'A', repeats: 2 },
    { count: 14, families: [four, six], type: 'AAAA', repeats: 2 },
    { count: 2, families: [four, six], type: 'AAAA', repeats: 1 },
  ] as const)('is that of each of $count servers, with $repeats queries for $type', (row) => {
    const { zone } = publish(serversOf(row.count, [...row.families]));
    expect(countFirst(zone, row.type, 6 * row.count, row.repeats).size).toBe(row.count);
  });

  test.each([
    { count: 2, families: [four], type: 'A' },
    { count: 24, families: [four], type: 'A' },
    { count: 17, families: [six], type: 'AAAA' },
    { count: 12, families: [four, six], type: 'A' },
  ] as const)(
    'of $count servers follows the policy without a gap, for $type',
    ({ count, families, type }) => {
      const { zone } = publish(serversOf(count, [...families]));
      const firsts = upTo(5 * count).map(
        () => ({ AAAA: firstAddress(zone, 'AAAA'), A: firstAddress(zone, 'A') })[type],
      );
      expect(firsts).toEqual(upTo(5).flatMap(() => upTo(count).map(families[0])));
    },
  );

  test('is that of each server once in each round, for a resolver that does not repeat', () => {
    const { zone } = publish(serversOf(40));
    expect(upTo(5).map(() => countFirst(zone, 'A', 40, 1).size)).toEqual([40, 40, 40, 40, 40]);
  });

  test.each(['A', 'AAAA'] as const)('of type %s keeps the shares of a weighted pool', (type) => {
    const weighted = (number: number): Policy => ({
      name: 'weighted-round-robin',
      weight: number % 2 === 0 ? 3 : 1,
    });
    const counts = countFirst(publish(serversOf(14, [four, six], weighted)).zone, type, 1_000, 2);
    const heavy = upTo(7).map((half) => counts.get((type === 'A' ? four : six)(2 * half)) ?? 0);
    expect(counts.size).toBe(14);
    expect(heavy.reduce((sum, count) => sum + count) / 1_000).toBeCloseTo(3 / 4, 1);
  });

  test.each(['A', 'AAAA'] as const)(
    'of type %s is evenly spread if each server has only one type',
    (type) => {
      const servers = upTo(6).map((number) => server(number, undefined, (number <= 3 ? four : six)(number)));
      expect([...countFirst(publish(servers).zone, type, 60, 1).values()]).toEqual([20, 20, 20]);
    },
  );

  test('is always that of the least used server', () => {
    const loaded = (number: number): Policy => ({ name: 'least-used', load: number === 7 ? 0.1 : 0.5 });
    expect([...countFirst(publish(serversOf(30, [four], loaded)).zone, 'A', 100, 2)]).toEqual([
      [four(7), 100],
    ]);
  });
});

test('the names of single servers follow changes of the pool, also for other machines', () => {
  const { zone, balancer } = publish(serversOf(1));
  const question = { name: 'ip-10-0-0-2-p2.web.pool', type: 'A', class: 'IN' } as const;
  const zones = [zone, zone.forOtherMachines(() => undefined)];
  expect(zones.map((each) => each.answer(question).code)).toEqual(['NXDOMAIN', 'NXDOMAIN']);
  balancer.update(serversOf(2));
  expect(zones.map((each) => each.answer(question).code)).toEqual(['NOERROR', 'NOERROR']);
});

describe('a truncated SRV answer', () => {
  function portsFor(zone: Zone, flow: string, type: RecordType = 'SRV'): number[] {
    const query = dns.encode({ questions: [{ name: 'web.pool', type }] });
    const response = dnsResponse(zone, query, 'udp', flow);
    response?.rotate?.();
    const { answers = [] } = dns.decode(response?.bytes ?? Buffer.alloc(0));
    return answers.flatMap((record) => (record.type === 'SRV' ? record.data.port : []));
  }

  test('begins one server later than the last one for its socket, whatever others ask', () => {
    const { zone } = publish(serversOf(150));
    const firsts = upTo(5).map((turn) => {
      const [first] = portsFor(zone, 'haproxy');
      for (const type of ['SRV', 'A', 'SRV'] as const) portsFor(zone, `other ${turn}`, type);
      return first;
    });
    expect(firsts).toEqual([1, 2, 3, 4, 5]);
  });

  test('rotates for a client that opens a socket for each query', () => {
    const { zone } = publish(serversOf(150));
    expect(upTo(5).map((socket) => portsFor(zone, `socket ${socket}`)[0])).toEqual([1, 2, 3, 4, 5]);
  });

  test('keeps its place when other servers leave', () => {
    const servers = serversOf(150);
    const { zone, balancer } = publish(servers);
    for (let turn = 1; turn <= 20; turn++) portsFor(zone, 'haproxy');
    balancer.update(servers.filter(({ port }) => port > 10 && port !== 21));
    expect(portsFor(zone, 'haproxy').slice(0, 2)).toEqual([22, 23]);
  });

  test('stays the same in a pool of 128', () => {
    const { zone } = publish(serversOf(128));
    expect(upTo(3).map(() => portsFor(zone, 'haproxy')[0])).toEqual([1, 1, 1]);
  });
});
