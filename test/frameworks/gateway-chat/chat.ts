// The chat service. It stores nothing: each chat is in the token that its page keeps.
import { randomUUID } from 'node:crypto';
import { CallError, connect } from 'rserpool';
import type { Call } from 'rserpool';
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
    return call.context.billing.totalCents(this.account, { parent: call });
  }

  ask(question: string): void {
    // These limits keep the state below 64 kB, so no word is paid for that cannot be stored.
    if (question.length > 300) throw new CallError('too-long', 'A question has at most 300 characters.');
    if (this.exchanges.length >= 20) throw new CallError('full', 'A chat has at most 20 questions.');
    this.exchanges.push({ question, answer: '' });
  }

  /** Writes what the answers still lack. The state says what that is, so a run after a failover and a new call both go on from there. */
  async *answer(
    _: undefined,
    call: Call<typeof context>,
  ): AsyncGenerator<{ index: number; word: string; pid: number }> {
    await call.checkpoint(); // from here on, each word travels together with the state that has it
    for (const [index, exchange] of this.exchanges.entries()) {
      while (!isComplete(exchange.answer)) {
        const word = await nextWord(exchange.answer);
        // With `parent`, a run that repeats this step has the same key. That needs the same input, so the random word is not in it.
        await call.context.billing.charge({ account: this.account, cents: 1 }, { parent: call });
        exchange.answer += word;
        yield { index, word, pid: process.pid };
        await call.checkpoint();
      }
    }
  }
}

export const options = {
  methods: ['history', 'totalCents', 'ask', 'answer'],
  context,
  drainTimeoutMs: 2_000,
} as const;
