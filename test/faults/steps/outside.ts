// What the services act on: a price list, a bank, a carrier, tools and a model. Each acts once for each idempotency key.
import { randomUUID } from 'node:crypto';
import { CallError } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';

export interface Part {
  readonly word?: string;
  readonly tool?: string;
  readonly reset?: true;
}

export interface Effect {
  readonly user: string;
  readonly what: string;
  readonly cents?: number;
  readonly text?: string | undefined;
}

export const firstPriceCents = 1_000;
export const wordsPerTurn = 4;

export class Outside {
  priceCents = firstPriceCents;
  /** All users share the keys, so a key that two of them have makes an effect go missing. */
  readonly effects = new Map<string, Effect>();
  readonly #pass: (user: string, point: string) => Promise<void>;

  /** @param pass is awaited between an act and its answer */
  constructor(pass: (user: string, point: string) => Promise<void>) {
    this.#pass = pass;
  }

  async quote({ user, what }: Effect): Promise<number> {
    const { priceCents } = this;
    await this.#pass(user, what);
    return priceCents;
  }

  async act({ key, ...effect }: Effect & { key: string }): Promise<void> {
    if (!this.effects.has(key)) this.effects.set(key, effect);
    await this.#pass(effect.user, effect.what);
  }

  async charge(effect: Effect, { key }: Call): Promise<number> {
    await this.act({ ...effect, key });
    return this.effects.get(key)?.cents ?? 0;
  }

  async ship({ lines, ...effect }: Effect & { lines: string[] }, { key }: Call): Promise<void> {
    if (!lines.includes('piano')) return this.act({ ...effect, key, text: lines.join() });
    await this.#pass(effect.user, effect.what);
    throw new CallError('too-heavy', 'we carry no pianos');
  }

  /** Can neither repeat nor continue its text. Its first turn ends with the choice of a tool. */
  async *model({ user, turn }: { user: string; turn: number }): AsyncGenerator<Part> {
    for (let number = 1; number <= wordsPerTurn; number++) {
      await this.#pass(user, `word ${turn}.${number}`);
      yield { word: randomUUID() };
    }
    if (turn === 1) yield { tool: randomUUID() };
    await this.#pass(user, `word ${turn}.end`);
  }
}
