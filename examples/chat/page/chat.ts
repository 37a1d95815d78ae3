// The page's glue: a Chat for `useChat({ chat })`, whose transport is a named session.
import { convertAsyncIteratorToReadableStream } from '@ai-sdk/provider-utils';
import { Chat } from '@ai-sdk/react';
import type { UIMessage, UIMessageChunk } from 'ai';
import {
  CallError,
  type Methods,
  type NamedSession,
  type NamedUnfinishedCall,
  unfinished,
} from 'rserpool/rpc/browser';
import type { Conversation } from '../server/conversation.ts';
import { awaited, countPaidRefunds } from '../server/messages.ts';

type Session = Methods<Conversation> & NamedSession;

/** What a button passes to the transport, as the request's `body`. */
type Action =
  | { name: 'load' | 'stop' | 'answer' | 'discard' }
  | { name: 'decide'; id: string; approved: boolean }
  | { name: 'forget'; refundsSeen: number };

/** What this page waits for, or what the session's open call does, while the page reads no answer. */
export type Activity = 'stopping' | 'deciding' | 'paying' | 'answering-elsewhere' | 'unfinished';

const streamOf = <T>(items: AsyncIterable<T>) =>
  convertAsyncIteratorToReadableStream(items[Symbol.asyncIterator]());

export class SupportChat extends Chat<UIMessage> {
  /** It changes only together with the messages or the status, or in `refresh`, so React renders it. */
  activity: Activity | undefined;
  readonly #session: Session;

  constructor(session: Session) {
    super({
      transport: {
        sendMessages: ({ abortSignal }) => this.#ask(abortSignal),
        reconnectToStream: ({ body, abortSignal }) => this.#perform(body as Action, abortSignal),
      },
      // Only the stored conversation tells whether Stop has ended the answer, or left it unfinished.
      onFinish: ({ isAbort }): void => void (isAbort && this.act({ name: 'stop' })),
    });
    this.#session = session;
  }

  act(action: Action): void {
    void this.resumeStream({ body: action });
  }

  /** After an error, the server may lack the last question. */
  tryAgain(): void {
    if (this.lastMessage?.role === 'user') void this.sendMessage();
    else this.act({ name: 'load' });
  }

  startOver(): void {
    const refundsSeen = countPaidRefunds(this.messages);
    if (confirm('Delete this conversation?')) this.act({ name: 'forget', refundsSeen });
  }

  get isBusy(): boolean {
    return this.status === 'submitted' || this.status === 'streaming';
  }

  /** Shows what others have changed, unless this page is busy. */
  readonly refresh = async (): Promise<void> => {
    if (this.isBusy) return;
    const open = await unfinished(this.#session);
    const stored = await this.#session.history();
    if (this.isBusy) return;
    this.#show(stored, open);
    if (isOutdated(this.error, this.activity)) this.clearError();
    // The manager's tab may have closed before it could ask for the answer to its decision.
    const isDecided = awaited(stored) === 'answer' && stored.at(-1)?.role === 'assistant';
    if (isDecided && !open && !this.error) this.act({ name: 'answer' });
  };

  /** Shows the stored messages. The page adds only its draft of an open answer, or a question that it has failed to send. */
  #show(stored: UIMessage[], open: NamedUnfinishedCall | undefined): void {
    if (open === undefined) this.activity = undefined;
    else if (open.method === 'decide') this.activity = 'paying';
    else this.activity = open.isRunning && !open.isStopped ? 'answering-elsewhere' : 'unfinished';
    const last = this.lastMessage;
    const isNext = last !== undefined && this.messages.at(-2)?.id === stored.at(-1)?.id;
    const isPending = last?.role === 'user' ? this.error !== undefined : open?.method === 'answer';
    this.messages = isNext && isPending ? [...stored, last] : stored;
  }

  async #ask(signal?: AbortSignal): Promise<ReadableStream<UIMessageChunk>> {
    const question = this.lastMessage as UIMessage;
    this.activity = undefined;
    await this.#session.ask(question);
    return this.#answer(question, signal);
  }

  /** The key makes this the one answer to that message, whichever tab asks for it. If that answer is unfinished, this continues it. */
  #answer(to: UIMessage, signal?: AbortSignal): ReadableStream<UIMessageChunk> {
    return streamOf(this.#session.answer(undefined, { key: to.id, signal }));
  }

  /** Does what a button has asked for, and shows the stored conversation. @returns the answer that follows, if any */
  async #perform(action: Action, signal?: AbortSignal): Promise<ReadableStream<UIMessageChunk> | null> {
    this.activity = activities[action.name];
    this.setStatus({ status: 'submitted' });
    await this.#change(action);
    const open = await unfinished(this.#session);
    const stored = await this.#session.history();
    this.#show(stored, open);
    const last = stored.at(-1);
    if (last === undefined || awaited(stored) !== 'answer') return null;
    // Loading joins an open answer, but never continues a stopped one.
    const joins = action.name === 'load' && open?.method === 'answer' && !open.isStopped;
    if (!joins && action.name !== 'answer' && action.name !== 'decide') return null;
    this.activity = undefined;
    this.messages = stored; // the answer begins again at its first word
    return this.#answer(last, signal);
  }

  async #change(action: Action): Promise<void> {
    if (action.name === 'decide') {
      const { id, approved } = action;
      await this.#session.decide({ id, approved }, { key: id }).catch((error: unknown) => {
        if (!(error instanceof CallError) || error.code !== 'duplicate-key') throw error;
        if ((error.data as { first: string }).first === 'succeeded') return; // with the same decision
        throw new CallError('not-pending', 'Somebody has already decided this request.');
      });
    } else if (action.name === 'discard' || action.name === 'forget') {
      const open = await unfinished(this.#session);
      if (open?.method === 'answer') await open.abandon();
      if (action.name === 'forget') await this.#session.forget({ refundsSeen: action.refundsSeen });
      else await this.#session.discard();
    }
  }
}

const activities: Partial<Record<Action['name'], Activity>> = { stop: 'stopping', decide: 'deciding' };

/** Whether the stored conversation now says all that the error did. */
function isOutdated(error: Error | undefined, activity: Activity | undefined): boolean {
  if (!(error instanceof CallError)) return false;
  return isReadElsewhere(error) || (error.unfinished === true && activity !== 'unfinished');
}

/** Another tab, or the sweep, has read the answer, so this page gets it from the stored conversation. */
export const isReadElsewhere = (error: Error | undefined): boolean =>
  error instanceof CallError && ['answer-lost', 'state-conflict', 'duplicate-key'].includes(error.code);
