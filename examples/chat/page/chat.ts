// The page's glue: a Chat for `useChat({ chat, resume: true })`, whose transport is a session.
import { Chat } from '@ai-sdk/react';
import { convertAsyncIteratorToReadableStream as streamOf } from '@ai-sdk/provider-utils';
import type { UIMessage } from 'ai';
import { type Closable, type Methods, unfinished } from 'rserpool/browser';
import type { Conversation } from '../server/route.ts';

export function chatOf(session: Methods<Conversation> & Closable): Chat<UIMessage> {
  async function* answer(question: UIMessage | undefined, signal?: AbortSignal) {
    if (question) yield* session.answer(question, { signal });
  }

  /** Shows the stored conversation, and continues the turn that a reload or an error has interrupted. */
  async function* resume(signal?: AbortSignal) {
    const history = await session.history(undefined, { signal });
    const question = (await unfinished(session))?.input as UIMessage | undefined;
    const at = history.findIndex(({ id }) => id === question?.id);
    chat.messages = history.slice(0, at < 0 ? undefined : at).concat(question ?? []);
    yield* answer(question, signal);
  }

  const chat = new Chat<UIMessage>({
    transport: {
      sendMessages: async ({ messages, abortSignal }) => streamOf(answer(messages.at(-1), abortSignal)),
      reconnectToStream: async ({ abortSignal }) => streamOf(resume(abortSignal)),
      resumeStreamIsReplay: true,
    },
    // After Stop, a tool that has begun is completed, and only the stored conversation has its result.
    onFinish: ({ isAbort }): void => void (isAbort && chat.resumeStream()),
  });
  return chat;
}
