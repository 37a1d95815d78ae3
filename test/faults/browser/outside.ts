// The bank, the prices, the tools and the language model. They use nothing of the product, so their records can judge it.
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Errand {
  readonly what: 'hook' | 'quote' | 'charge' | 'ship' | 'tool' | 'word';
  /** `NAME.NUMBER`, with a new number for each login. */
  readonly login: string;
  /** Of the instance that asks. */
  readonly pid: number;
  readonly key?: string;
  readonly detail?: string | number;
}

/** A reply that is held back, after its errand has had its effect. */
export interface Hold {
  readonly what: Errand['what'];
  skips: number;
  /** Set when the errand has come. */
  pid?: number;
  /** Set this to let the reply go. */
  reply?: 'right' | 'error';
}

export const wordsPerRound = 8;
/** Each round of an answer but the last ends with a tool. */
export const rounds = 3;

/** What all users share, so that a key, a price or a word of one user is noticed at another. */
export class Ledger {
  /** The first errand with each key. */
  readonly byKey = new Map<string, Errand>();
  quotes = 0;
  texts = 0;
}

/** The records of one user. */
export class Outside {
  /** The first errand with each key. */
  readonly effects: Errand[] = [];
  /** Errands that have repeated a key for something else, or another user's key. */
  readonly clashes: Errand[] = [];
  readonly quotedCents: number[] = [];
  /** What the model set out to say, each time that it was asked. */
  readonly texts: string[][] = [];
  /** The process that has asked for each text. */
  readonly textPids: number[] = [];
  /** Counts all, also those without an effect. */
  errands = 0;
  hold: Hold | undefined;
  readonly #ledger: Ledger;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const errand = (await json(request)) as Errand;
    this.errands++;
    if (errand.what === 'word') return this.#speak(errand, response);
    if (errand.what === 'quote') this.quotedCents.push(1_000 + this.#ledger.quotes++);
    const cents = this.quotedCents.at(-1) ?? 0;
    if (errand.key !== undefined) this.#book(errand.key, errand);
    response.writeHead((await this.#passes(errand)) ? 200 : 503).end(String(cents));
  }

  #book(key: string, errand: Errand): void {
    const first = this.#ledger.byKey.get(key);
    if (first === undefined) {
      this.#ledger.byKey.set(key, errand);
      this.effects.push(errand);
    } else if (!this.effects.includes(first) || describe(first) !== describe(errand))
      this.clashes.push(errand);
  }

  async #speak(errand: Errand, response: ServerResponse): Promise<void> {
    const number = this.#ledger.texts++;
    const text = Array.from({ length: wordsPerRound }, (_, index) => `w${number}.${index}`);
    if (errand.detail !== rounds) text.push(`tool:${randomUUID().slice(0, 8)}`);
    this.texts.push(text);
    this.textPids.push(errand.pid);
    for (const [index, part] of text.entries()) {
      if (response.destroyed || !(await this.#passes(errand))) return void response.destroy();
      // Long words fill the proxy's buffer, so that the page gets a part of a response.
      response.write(`${part.padEnd(index % 3 === 1 ? 2_500 : 0)}\n`);
      await sleep(3);
    }
    response.end();
  }

  async #passes({ what, pid }: Errand): Promise<boolean> {
    const { hold } = this;
    if (hold?.what !== what || hold.skips-- !== 0) return true;
    hold.pid = pid;
    while (hold.reply === undefined) await sleep(2);
    return hold.reply === 'right';
  }
}

export function describe({ login, what, detail }: Errand): string {
  return `${login.split('.')[0]} ${what} ${detail}`;
}
