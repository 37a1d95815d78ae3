// What the conversation waits for while this page reads no answer, with the buttons that provide it.
import type { MouseEvent, ReactNode } from 'react';
import { CallError } from 'rserpool/rpc/browser';
import { awaited, toolUsesOf } from '../server/messages.ts';
import { isManager } from './api.ts';
import { type SupportChat, isReadElsewhere } from './chat.ts';

const explanations: Record<string, string> = {
  'store-failed': 'The database is not available.',
  unfinished: 'The model or the shop has failed, so the answer is unfinished.',
};

export function Notice({ chat }: { chat: SupportChat }): ReactNode {
  const content = contentOf(chat);
  // The next request's buttons can appear under the second click of a double click.
  const ignoreRepeat = (event: MouseEvent) => event.detail > 1 && event.stopPropagation();
  return (
    content && (
      <div className="notice" onClickCapture={ignoreRepeat}>
        {content}
      </div>
    )
  );
}

function contentOf(chat: SupportChat): ReactNode {
  const { activity, error, messages } = chat;
  if (chat.isBusy) return activity === 'deciding' && <p>Waiting for the result…</p>;
  if (activity === 'paying')
    return <p>The refund is approved. The shop is asked until it answers, and pays only once.</p>;
  if (activity === 'answering-elsewhere' || isReadElsewhere(error))
    return <p>The agent is answering. Its answer appears here when it is complete.</p>;

  // Only an answer can be discarded, and an answer pays nothing.
  const discard = <button onClick={() => chat.act({ name: 'discard' })}>Discard</button>;
  if (error) {
    const code = error instanceof CallError ? error.code : '';
    const isFinal = code === 'not-pending' || code === 'refund-unseen';
    return (
      <>
        <p role="alert">{explanations[code] ?? error.message}</p>
        <button onClick={() => chat.tryAgain()}>{isFinal ? 'OK' : 'Try again'}</button>
        {activity === 'unfinished' && discard}
      </>
    );
  }

  if (activity === 'unfinished' || awaited(messages) === 'answer')
    return (
      <>
        <p>The answer is unfinished.</p>
        <button onClick={() => chat.act({ name: 'answer' })}>Continue</button>
        {discard}
      </>
    );

  const request = toolUsesOf(messages).find((use) => use.state === 'approval-requested');
  if (request === undefined) return null;
  const { orderId, cents } = request.input as { orderId: string; cents: number };
  const refund = `$${(cents / 100).toFixed(2)} for order ${orderId}`;
  if (!isManager)
    return <p>A manager has to approve the refund of {refund}. You can close this tab meanwhile.</p>;
  const decide = (approved: boolean) => chat.act({ name: 'decide', id: request.approval.id, approved });
  return (
    <>
      <p>Refund {refund}?</p>
      <button onClick={() => decide(true)}>Approve</button>
      <button onClick={() => decide(false)}>Deny</button>
    </>
  );
}
