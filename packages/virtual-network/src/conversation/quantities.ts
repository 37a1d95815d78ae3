import { isBareNumber, parseTimeMs, timeUnits } from '@rserpool/runtime/quantities';
import type { Words } from './words.ts';

/** `2 s`, `1.5 s`, `250ms`, `10 min`; in milliseconds. */
export function readDuration(words: Words): number {
  const what = 'a duration such as 250 ms or 2 s';
  const word = words.next(what);
  const text = isBareNumber(word) ? word + words.choice('a unit of time', timeUnits) : word;
  return (
    parseTimeMs(text) ?? words.failLast(`expected ${what}, got '${text}' (units: ${timeUnits.join(', ')})`)
  );
}

/** `10 %` or `2.5%`; as a fraction. */
export function readPercent(words: Words): number {
  const text = words.next('a percentage such as 10 %');
  const match = /^(\d+(?:\.\d+)?)(%?)$/.exec(text);
  const value = Number(match?.[1]);
  if (match === null || value > 100) words.failLast(`expected a percentage from 0 % to 100 %, got '${text}'`);
  if (match[2] === '') words.expect('%');
  return value / 100;
}

/** A whole number, from 0, decimal or hexadecimal. */
export function readCount(words: Words, what = 'a whole number'): number {
  const text = words.next(what);
  if (!/^(\d+|0x[\da-fA-F]{1,8})$/.test(text)) words.failLast(`expected ${what}, got '${text}'`);
  return Number(text);
}

/** An identifier of a registrar or a pool element. */
export function readIdentifier(words: Words): number {
  const what = 'an identifier from 1 to 0xffffffff';
  const id = readCount(words, what);
  if (id < 1 || id > 0xffffffff) words.failLast(`expected ${what}, got '${id}'`);
  return id;
}

/** A number, perhaps with decimals. */
export function readNumber(words: Words): number {
  const text = words.next('a number');
  if (!/^-?\d+(\.\d+)?$/.test(text)) words.failLast(`expected a number, got '${text}'`);
  return Number(text);
}

/** For people: the largest unit that leaves few digits. */
export function durationText(durationMs: number): string {
  return durationMs >= 1_000 || durationMs === 0 ? `${durationMs / 1_000} s` : `${durationMs} ms`;
}
