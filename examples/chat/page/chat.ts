// The page's glue: a Chat for `useChat({ chat, resume: true })`, whose transport is a session.
import { Chat } from '@ai-sdk/react';
import { convertAsyncIteratorToReadableStream as streamOf } from '@ai-sdk/provider-utils';
import type { UIMessage, UIMessageChunk } from 'ai';
import { type Closable, type Methods, unfinished } from 'rserpool/rpc/browser';
import type { Conversation } from '../server/route.ts';

export function chatOf(session: Methods<Conversation> & Closable): Chat<UIMessage> {
  /** The question of a turn that was just stopped. After an immediate Stop, no server has it yet. */
  let stoppedQuestion: UIMessage | undefined;
  /** The question of a turn without a first chunk. If that turn fails, there may be nothing to resume. */
  let unanswered: UIMessage | undefined;

  async function* answer(question: UIMessage | undefined, signal?: AbortSignal) {
    if (!question) return;
    unanswered = question;
    for await (const chunk of session.answer(question, { signal })) {
      unanswered = undefined;
      yield chunk;
    }
  }

  /** Shows the stored conversation, and continues the turn that a reload or an error has interrupted. */
  async function* resume(signal?: AbortSignal) {
    const question = stoppedQuestion;
    stoppedQuestion = undefined;
    if (question) await session.keep(question);

    const history = await session.history(undefined, { signal });
    const open = await unfinished(session);
    if (open || history.some(({ id }) => id === unanswered?.id)) unanswered = undefined;
    const openQuestion = open ? (open.input as UIMessage) : unanswered;
    const at = history.findIndex(({ id }) => id === openQuestion?.id);
    chat.messages = history.slice(0, at < 0 ? undefined : at).concat(openQuestion ?? []);
    yield* open ? open.resume<UIMessageChunk>({ signal }) : answer(unanswered, signal);
  }

  const chat = new Chat<UIMessage>({
    transport: {
      sendMessages: async ({ messages, abortSignal }) => streamOf(answer(messages.at(-1), abortSignal)),
      reconnectToStream: async ({ abortSignal }) => streamOf(resume(abortSignal)),
      resumeStreamIsReplay: true,
    },
    onFinish({ isAbort, messages }): void {
      if (!isAbort) return;
      stoppedQuestion = messages.findLast(({ role }) => role === 'user');
      // After Stop, a tool that has begun is completed, and only the stored conversation has its result.
      void chat.resumeStream();
    },
  });
  return chat;
}
