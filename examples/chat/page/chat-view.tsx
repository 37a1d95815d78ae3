// One conversation: an ordinary `useChat`. The customer asks, and the manager decides.
import { useChat } from '@ai-sdk/react';
import { type ReactNode, useEffect, useState } from 'react';
import { awaited } from '../server/messages.ts';
import { isManager, useReconnecting, user } from './api.ts';
import type { SupportChat } from './chat.ts';
import { Message } from './message.tsx';
import { Notice } from './notice.tsx';
import { usePolled } from './use-polled.ts';

const stalledAfterMs = 4_000;
const suggestions = ['Order 1001 arrived broken. Please refund it.', 'What was in order 1002?'];

export function ChatView({ chat, title }: { chat: SupportChat; title: string }): ReactNode {
  const { messages, status, sendMessage, stop } = useChat({ chat });
  const polled = usePolled(chat.refresh);
  const isReconnecting = useReconnecting();
  const [text, setText] = useState('');
  const { activity, isBusy } = chat;
  const isStalled = useStalled(isBusy, messages);
  const canAsk = !isManager && status === 'ready' && !activity && awaited(messages) === 'question';

  function statusText(): string {
    if (isBusy && activity === 'stopping')
      return isStalled ? 'Stop has not reached the server yet…' : 'Stopping…';
    if (isReconnecting || polled.error) return 'Reconnecting…';
    if (isStalled) return 'This is taking longer than usual…';
    return text.trim() !== '' && !canAsk ? 'You can send this once the last question is settled.' : '';
  }

  return (
    <main>
      <header>
        <h1>{title}</h1>
        {isManager ? (
          <a href={`?user=${user?.name}`}>All chats</a>
        ) : (
          <button disabled={isBusy || activity === 'paying'} onClick={() => chat.startOver()}>
            New chat
          </button>
        )}
      </header>
      <div className="scroller">
        <div role="log" aria-busy={isBusy}>
          {messages.length === 0 && canAsk && <Welcome ask={(text) => void sendMessage({ text })} />}
          {messages.map((message) => (
            <Message
              key={message.id}
              message={message}
              isLive={(isBusy || activity === 'answering-elsewhere') && message === messages.at(-1)}
            />
          ))}
          <Notice chat={chat} />
        </div>
      </div>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!canAsk || text.trim() === '') return;
          void sendMessage({ text });
          setText('');
        }}
      >
        <p role="status">{statusText()}</p>
        <input
          aria-label="Message"
          placeholder={isManager ? 'Only the customer writes here' : 'Ask about an order'}
          disabled={isManager}
          maxLength={4_000}
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        {/* Send keeps its place, so that a double click does not hit Stop. */}
        <button hidden={!isBusy || activity !== undefined} type="button" onClick={() => void stop()}>
          Stop
        </button>
        <button disabled={!canAsk || text.trim() === ''}>Send</button>
      </form>
    </main>
  );
}

/** True once the page has been busy for a while without progress, as when the model, the shop or the database hangs. */
function useStalled(isBusy: boolean, progress: unknown): boolean {
  const [isStalled, setStalled] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setStalled(isBusy), stalledAfterMs);
    return () => (clearTimeout(timer), setStalled(false));
  }, [isBusy, progress]);
  return isStalled;
}

function Welcome({ ask }: { ask: (text: string) => void }) {
  return (
    <div className="welcome">
      <h2>An agent that outlives its server</h2>
      <p>
        Ask for a refund, approve it as the manager, and kill the servers while the agent works. It finishes
        its answer, and pays only once.
      </p>
      {suggestions.map((text) => (
        <button key={text} onClick={() => ask(text)}>
          {text}
        </button>
      ))}
    </div>
  );
}
