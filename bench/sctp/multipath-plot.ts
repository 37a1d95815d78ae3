import { writeFileSync } from 'node:fs';
import type { Line } from '../../packages/sctp/test/support/shaped-lines.ts';
import { Medians } from './multipath.ts';

const first: Line = { mbitPerSecond: 20, delayMs: 10 };
const seconds: readonly Line[] = [
  first,
  { ...first, delayMs: 30 },
  { ...first, delayMs: 100 },
  { ...first, mbitPerSecond: 10 },
  { ...first, mbitPerSecond: 2 },
  { mbitPerSecond: 2, delayMs: 100 },
];
const modes = [
  ['off', '#999999'],
  ['lia', '#0072b2'],
  ['cmt', '#56b4e9'],
  ['rp1', '#d55e00'],
  ['rp2', '#e69f00'],
] as const;

const yOf = (mbitPerSecond: number): number => Math.round(270 - 5 * mbitPerSecond);
const text = (x: number, y: number, content: string | number): string =>
  `<text x="${x}" y="${y}">${content}</text>`;
const box = (x: number, y: number, width: number, height: number, colour: string): string =>
  `<rect x="${x}" y="${y}" width="${width}" height="${height}" fill="${colour}"/>`;

/** Writes docs/images/multipath.svg, from one seed. */
export function plotMultipath(): void {
  const medians = new Medians(1);
  const bars = seconds.flatMap((second, group) => [
    ...modes.map(([mode, colour], index) => {
      const y = yOf(
        mode === 'off' ? medians.alone(first) : medians.of('mbitPerSecond', { lines: [first, second] }, mode),
      );
      return box(60 + 110 * group + 18 * index, y, 16, yOf(0) - y, colour);
    }),
    text(104 + 110 * group, 288, `${second.mbitPerSecond} Mbit/s`),
    text(104 + 110 * group, 304, `RTT ${2 * second.delayMs} ms`),
  ]);
  const svg = [
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 340" font-family="sans-serif" font-size="13" text-anchor="middle">',
    box(0, 0, 720, 340, 'white'),
    text(380, 20, 'Throughput by mode. The first path has 20 Mbit/s and an RTT of 20 ms'),
    text(30, 52, 'Mbit/s'),
    text(380, 330, 'Second path'),
    ...[0, 10, 20, 30, 40].map(
      (rate) => box(48, yOf(rate), 662, 1, '#dddddd') + text(32, yOf(rate) + 5, rate),
    ),
    ...modes.map(
      ([mode, colour], index) => box(215 + 70 * index, 38, 12, 12, colour) + text(244 + 70 * index, 49, mode),
    ),
    ...bars,
    '</svg>\n',
  ];
  writeFileSync(new URL('../../docs/images/multipath.svg', import.meta.url), svg.join('\n'));
}
