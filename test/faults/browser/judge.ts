// Says what a session must hold after a call, from what the pages have shown and what the outside has recorded.
import assert from 'node:assert/strict';
import { rounds, wordsPerRound } from './outside.ts';
import type { View } from './shop.ts';
import type { Click } from './tab.ts';

export interface Evidence {
  readonly user: string;
  readonly input: string;
  /** The click that began the call, and those that continued it. */
  readonly clicks: readonly Click[];
  /** The outside's records since the first click. */
  readonly effects: readonly string[];
  readonly quotedCents: readonly number[];
  readonly texts: readonly (readonly string[])[];
}

/** A call may vanish with its page, but only if it has left no trace. */
function mayVanish({ clicks, effects }: Evidence): boolean {
  return effects.length === 0 && clicks.every(({ end, parts }) => end !== 'done' && parts.length === 0);
}

function checkResults({ clicks }: Evidence, right: unknown): void {
  for (const { end, result } of clicks) if (end === 'done') assert.deepEqual(result, right, 'a wrong result');
}

function checkPrice({ quotedCents }: Evidence, cents: number, count: number): void {
  assert.ok(
    quotedCents.some((each) => each * count === cents),
    'a price that nobody has quoted',
  );
}

/**
 * The text must consist of the model's own, each from its first word, and whole unless a reset or the end follows.
 * @returns whether the answer is whole
 */
function checkText(parts: readonly string[], { texts }: Evidence): boolean {
  const unused = new Map(texts.map((text) => [text[0], text]));
  let rest: string[] | undefined;
  let round = 1;
  for (const part of parts) {
    if (part === 'reset') {
      rest = undefined;
      continue;
    }
    rest ??= [...(unused.get(part) ?? [])];
    unused.delete(part);
    assert.equal(part, rest.shift(), 'a text that the model has not said');
    if (part.startsWith('tool:')) [rest, round] = [undefined, round + 1];
  }
  return round === rounds && rest?.length === 0;
}

/** @returns the index of the click that has continued a stopped answer, or -1. Only the user may ask for that. */
function continuationOf(clicks: readonly Click[]): number {
  return clicks.findLastIndex(
    ({ button, parts }, index) =>
      button === 'continueStopped' &&
      parts.length > 0 &&
      clicks.slice(0, index).some(({ isStopped }) => isStopped),
  );
}

/** The first reader is never behind the handler's steps. So its Stop ends the answer cleanly, unless a step follows the last part that it has read. */
function checkStopMetStep([first]: readonly Click[]): void {
  const last = first?.isStopped === true ? first.parts.at(-1) : undefined;
  assert.ok(
    last === undefined || last.endsWith(`.${wordsPerRound - 1}`),
    'a Stop amid the words is unfinished',
  );
}

/** Each gets the session before the call, and as it is shown now. @returns what it must be */
export const judges = {
  add(before: View, shown: View, evidence: Evidence): View {
    if (mayVanish(evidence) && shown.cart.length === before.cart.length) return before;
    assert.deepEqual(evidence.effects, [], 'wrong effects');
    checkResults(evidence, before.cart.length + 1);
    return { ...before, cart: [...before.cart, evidence.input] };
  },

  checkOut(before: View, shown: View, evidence: Evidence): View {
    const { user, effects } = evidence;
    const cents = shown.orders[before.orders.length]?.cents;
    if (cents === undefined && mayVanish(evidence)) return before;
    assert.ok(cents !== undefined, 'a lost order');
    const order = { lines: before.cart, cents };
    checkPrice(evidence, cents, 1 + order.lines.length);
    checkResults(evidence, order);
    assert.deepEqual(
      effects,
      [`${user} charge ${cents}`, `${user} ship ${order.lines.join()}`],
      'wrong effects',
    );
    return { ...before, cart: [], orders: [...before.orders, order] };
  },

  ask(before: View, shown: View, evidence: Evidence): View {
    const { user, input, clicks, effects } = evidence;
    const turn = shown.turns[before.turns.length];
    if (turn === undefined && mayVanish(evidence)) return before;
    assert.ok(turn !== undefined, 'a lost answer');
    const { parts, cents } = turn;
    const isWhole = checkText(parts, evidence);
    // A continuation undoes the Stops before it.
    const continuation = continuationOf(clicks);
    if (clicks[continuation]?.button === 'continueStopped') checkStopMetStep(clicks);
    const stops = clicks.filter((click, index) => click.isStopped && index >= continuation);
    const stop = clicks.findIndex((click) => stops.includes(click) && click.parts.length > 0);
    for (const [index, click] of clicks.entries()) {
      const isAll = click.end === 'done' && !click.isStopped;
      assert.deepEqual(
        // The text follows the reader who stops, even if a page before has come further.
        index < stop ? click.parts.slice(0, parts.length) : click.parts,
        isAll ? parts : parts.slice(0, click.parts.length),
        'another text was shown',
      );
    }
    assert.ok(
      stop < 0 || clicks.slice(stop + 1).every((click) => click.parts.length === 0),
      'Stop is forgotten',
    );
    const read = Math.max(...clicks.map((click) => click.parts.length));
    // The history must have a tool that has completed before the Stop.
    if (stops.length > 0) assert.match(parts.slice(read).join(), /^(tool:\w+)?$/, 'unread words are billed');
    else assert.ok(isWhole, 'an answer is cut short');
    checkPrice(evidence, cents, parts.length);
    const tools = parts.filter((part) => part.startsWith('tool:')).map((tool) => `${user} tool ${tool}`);
    assert.deepEqual(effects, [...tools, `${user} charge ${cents}`], 'wrong effects');
    return { ...before, turns: [...before.turns, { question: input, parts, cents }] };
  },
};
