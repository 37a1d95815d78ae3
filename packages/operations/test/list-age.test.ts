import { expect, test } from 'vitest';
import { oldListOf, serverAgeMs, type WatchTimes } from '../src/watch/list-age.ts';

const works = (id: number) => ({ id, state: 'works', heardAtMs: 99_000 }) as const;
const off = (id: number) => ({ id, state: 'off', heardAtMs: 80_000 }) as const;

// The server's home is registrar 1.
test.each<
  [string, WatchTimes['registrars'], listAgeMs: number, isListOld: boolean, serverAgeMs: number | undefined]
>([
  ['all registrars answer', [works(1), works(2)], 1_000, false, undefined],
  ['another registrar is silent', [works(1), off(2)], 8_000, false, undefined],
  ['its home is silent', [off(1), works(2)], 1_000, false, 20_000],
  ['its home answers at a new address', [off(1), works(1)], 1_000, false, undefined],
  [
    'its home has never answered the dashboard',
    [{ ...off(1), id: undefined }, works(2)],
    1_000,
    false,
    undefined,
  ],
  ['no registrar answers', [off(1), off(2)], 3_000, true, 20_000],
  ['registrars answer, but give no list', [works(1)], 30_000, true, 30_000],
])('%s', (_, registrars, ageMs, isListOld, expectedMs) => {
  const watch = { nowMs: 100_000, listedAtMs: 100_000 - ageMs, longestListGapMs: 9_000, registrars };
  expect([oldListOf(watch), serverAgeMs(watch, 1)]).toEqual([isListOld ? { ageMs } : undefined, expectedMs]);
});

test('before the first list, nothing is known of the servers', () => {
  expect(
    oldListOf({ nowMs: 5, listedAtMs: undefined, longestListGapMs: 9_000, registrars: [works(1)] }),
  ).toBe('never');
});
