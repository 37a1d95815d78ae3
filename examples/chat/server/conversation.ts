// A conversation. Questions and decisions are stored by short calls of their own, so nothing waits for a person, and Stop loses neither.
import { generateId } from 'ai';
import { type Call, CallError, deleteSession } from 'rserpool/rpc';
import { z } from 'zod';
import { payRefund } from './agent.ts';
import {
  type AnswerMetadata,
  type Chunk,
  type Message,
  awaited,
  countPaidRefunds,
  toolUsesOf,
} from './messages.ts';
import { turn } from './turn.ts';

const text = z.object({ type: z.literal('text'), text: z.string().max(4_000) });
export const inputs = {
  ask: z.object({ id: z.string().max(64), role: z.literal('user'), parts: z.tuple([text]) }),
  decide: z.object({ id: z.string(), approved: z.boolean() }),
  forget: z.object({ refundsSeen: z.int() }),
};

export class Conversation {
  messages: Message[] = [];

  history(): Message[] {
    return this.messages;
  }

  ask(question: Message): void {
    if (this.messages.some(({ id }) => id === question.id)) return;
    if (awaited(this.messages) !== 'question')
      throw new CallError('out-of-turn', 'The last question has no complete answer yet.');
    this.messages.push(question);
  }

  /** Denies a refund, or pays it. This is no stream, so once it has started, it runs to its end. */
  async decide({ id, approved }: { id: string; approved: boolean }, call: Call): Promise<void> {
    const use = toolUsesOf(this.messages).find(({ approval }) => approval?.id === id);
    if (use?.state !== 'approval-requested')
      throw new CallError('not-pending', 'Somebody has already decided this request.');
    const result = approved ? await payRefund(call, use.input, id) : { state: 'output-denied' };
    Object.assign(use, result, { approval: { ...use.approval, approved } });
  }

  async *answer(_: undefined, call: Call): AsyncGenerator<Chunk> {
    if (awaited(this.messages) === 'answer') yield* turn(this.messages, call);
  }

  /** Does without the awaited answer. */
  discard(): void {
    if (awaited(this.messages) !== 'answer') return;
    const metadata: AnswerMetadata = { failure: 'The answer was discarded.' };
    this.messages.push({ id: generateId(), role: 'assistant', parts: [], metadata });
  }

  /** A refund may have been paid since the page last read the conversation, and this is the customer's only word of it. */
  forget({ refundsSeen }: { refundsSeen: number }, call: Call): void {
    if (countPaidRefunds(this.messages) > refundsSeen)
      throw new CallError('refund-unseen', 'A refund has just been paid, so the chat was not deleted.');
    deleteSession(call);
  }
}
