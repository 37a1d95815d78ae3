// The chat's route. It stores nothing: each page holds its own conversation, encrypted with RSERPOOL_KEY.
import type { UIMessage, UIMessageChunk } from 'ai';
import type { Call } from 'rserpool/rpc';
import { handler } from 'rserpool/rpc/handler';
import { z } from 'zod';
import { turn } from './turn.ts';

export class Conversation {
  messages: UIMessage[] = [];

  history(): UIMessage[] {
    return this.messages;
  }

  /** Stores a question whose turn was stopped before it began. */
  keep(question: UIMessage): void {
    if (!this.messages.some(({ id }) => id === question.id)) this.messages.push(question);
  }

  async *answer(question: UIMessage, call: Call): AsyncGenerator<UIMessageChunk> {
    // A known id comes from `regenerate` or an edit, which replace the rest of the conversation.
    const at = this.messages.findIndex(({ id }) => id === question.id);
    this.messages = [...this.messages.slice(0, at < 0 ? undefined : at), question];
    yield* turn(this.messages, call);
  }
}

const text = z.object({ type: z.literal('text'), text: z.string().max(4_000) });
const userMessage = z.object({ id: z.string(), role: z.literal('user'), parts: z.tuple([text]) });

export const route = handler(Conversation, {
  pool: 'chats',
  methods: ['history', 'keep', 'answer'],
  inputs: { keep: userMessage, answer: userMessage },
  maxStateBytes: 1_000_000,
});
