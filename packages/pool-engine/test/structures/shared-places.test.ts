import { expect, it } from 'vitest';
import { SharedPlaces } from '../../src/structures/shared-places.ts';

/** Takes until nothing more is given. @returns how many places each address has */
function fill(places: SharedPlaces, addresses: readonly string[]): number[] {
  const held = addresses.map(() => 0);
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const [index, address] of addresses.entries()) {
      if (places.refusalOf(address) !== undefined) continue;
      places.take(address);
      held[index] = (held[index] ?? 0) + 1;
      hasChanged = true;
    }
  }
  return held;
}

it.each([
  [1, 1, [1]],
  [10, 1, [10]],
  [100, 1, [91]],
  [10_000, 1, [9_091]],
  [2_100, 2, [1_000, 1_000]],
])('of %i places %i greedy addresses get %j', (limit, count, expected) => {
  const addresses = Array.from({ length: count }, (_, index) => `10.0.0.${index}`);
  expect(fill(new SharedPlaces(limit, 'sessions'), addresses)).toEqual(expected);
});

it('says why, and gives to others; what is given back may be taken again', () => {
  const places = new SharedPlaces(100, 'sessions');
  fill(places, ['10.0.0.1']);
  expect(places.refusalOf('10.0.0.1')).toBe('10.0.0.1 has 91 of 100 sessions, and the last 9 are for others');
  expect(fill(places, ['10.0.0.2', '10.0.0.3'])).toEqual([5, 4]);
  expect(places.refusalOf('10.0.0.4')).toBe('all 100 sessions are taken');
  places.take('10.0.0.1', -50);
  expect(places.refusalOf('10.0.0.1')).toBeUndefined();
});

it('all addresses of an IPv6 /64 are one', () => {
  const places = new SharedPlaces(12, 'sessions');
  expect(fill(places, ['2001:db8::1', '2001:db8:0:0:5::1', '2001:db8::7:0:0:1', '2001:db8:0:1::1'])).toEqual([
    3, 3, 3, 3,
  ]);
  expect(fill(new SharedPlaces(12, 'sessions'), ['2001:db8::1', '2001:db8:0:0:5::1'])).toEqual([6, 5]);
});
