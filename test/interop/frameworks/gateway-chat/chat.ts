// The chat service. It stores nothing: each chat is in the token that its page keeps.
import { randomUUID } from 'node:crypto';
import { CallError, connect } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import type { billing } from './billing.ts';
import { isComplete, nextWord } from './model.ts';

export interface History {
  readonly exchanges: { readonly question: string; answer: string }[];
  /** Since version 2. */
  readonly title?: string;
}

// A charge that has timed out may have been made. So an answer waits for as long as billing takes.
const context = { billing: connect<typeof billing>('billing', { timeoutMs: Infinity }) };

export class Chat {
  account = randomUUID();
  exchanges: History['exchanges'] = [];

  history(): History {
    return { exchanges: this.exchanges };
  }

  /** Pages cannot call billing, and so see only their own account. */
  totalCents(_: undefined, call: Call<typeof context>): Promise<number> {
    return call.context.billing.totalCents(this.account, { signal: call.signal });
  }

  ask(question: string): void {
    // These limits keep the state below 64 kB, so no word is paid for that cannot be stored.
    if (question.length > 300) throw new CallError('too-long', 'A question has at most 300 characters.');
    if (this.exchanges.length >= 20) throw new CallError('full', 'A chat has at most 20 questions.');
    this.exchanges.push({ question, answer: '' });
  }

  /** Writes the answers that are missing. Each word is a step, so a run after a failover or a reload replays those that are paid for. */
  async *answer(
    _: undefined,
    call: Call<typeof context>,
  ): AsyncGenerator<{ index: number; word: string; pid: number }> {
    for (const [index, exchange] of this.exchanges.entries()) {
      while (!isComplete(exchange.answer)) {
        const { word, pid } = await call.step(`word ${index}.${exchange.answer.length}`, async (step) => {
          const next = await nextWord(exchange.answer);
          await call.context.billing.charge({ account: this.account, cents: 1 }, { parent: step });
          return { word: next, pid: process.pid };
        });
        exchange.answer += word;
        yield { index, word, pid };
      }
    }
  }
}

export const options = {
  methods: ['history', 'totalCents', 'ask', 'answer'],
  context,
  drainTimeoutMs: 2_000,
} as const;
