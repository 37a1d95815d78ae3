import { expect, test } from 'vitest';
import { parseSizeBytes, parseTimeMs } from '../src/quantities.ts';

test.each([
  ['500ms', 500],
  ['.5s', 500],
  [' 1.5 s ', 1_500],
  ['5m', 300_000],
  ['5min', 300_000],
  ['5 min', 300_000],
  ['2h', 7_200_000],
  ['1d3h', 97_200_000],
  ['1h 30min', 5_400_000],
  ['1m5ms', 60_005],
])('%j is %d ms', (text, ms) => {
  expect(parseTimeMs(text)).toBe(ms);
});

test('a bare number is a time only if its unit is given', () => {
  expect([parseTimeMs('30'), parseTimeMs('30', 'ms'), parseTimeMs('30', 's')]).toEqual([
    undefined,
    30,
    30_000,
  ]);
});

test.each([
  '',
  's',
  '-1s',
  '1e3',
  '1,5s',
  '5M',
  '1h30',
  '1s1h',
  '1s 1s',
  '1 000ms',
  '1.2.3s',
  '5 constructor',
])('%j is not a time', (text) => {
  expect(parseTimeMs(text, 's')).toBeUndefined();
});

test.each([
  ['512', 512, 512],
  ['512 B', 512, 512],
  ['10K', 10_240, 10_240],
  ['10k', 10_240, 10_000],
  ['1.5m', 1_572_864, 1_500_000],
  ['0.3K', 307, 307],
  ['10kB', 10_000, 10_000],
  ['2 GB', 2e9, 2e9],
  ['2gb', 2e9, 2e9],
  ['2GiB', 2 ** 31, 2 ** 31],
  ['2gi', 2 ** 31, 2 ** 31],
  ['1T', 2 ** 40, 2 ** 40],
])('%j is %d bytes, or %d if small letters count in thousands', (text, bytes, decimalBytes) => {
  expect([parseSizeBytes(text), parseSizeBytes(text, 1_000)]).toEqual([bytes, decimalBytes]);
});

test.each(['', 'G', '-1K', '1,5G', '2iB', '2GG', '2G500M', '1 000'])('%j is not a size', (text) => {
  expect(parseSizeBytes(text)).toBeUndefined();
});
