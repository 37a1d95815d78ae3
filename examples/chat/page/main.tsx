// The page: an ordinary `useChat`.
import { useChat } from '@ai-sdk/react';
import { StrictMode, useState, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { CallError, clearSession, connect } from 'rserpool/rpc/browser';
import { Panel } from '../demo/panel.tsx';
import type { Conversation } from '../server/route.ts';
import { chatOf } from './chat.ts';
import { Message } from './message.tsx';

const suggestions = ['Book a table for two tonight', 'What is free for 6 people?'];

let isReconnecting = false;
const watchers = new Set<() => void>();
const watch = (watcher: () => void) => (watchers.add(watcher), () => watchers.delete(watcher));
function onReconnect(isNow: boolean) {
  isReconnecting = isNow;
  watchers.forEach((watcher) => watcher());
}

// The page says that it is reconnecting, so it can wait for as long as the server is away.
const conversations = connect<typeof Conversation>('/api/chat', { onReconnect, timeoutMs: Infinity });
// All tabs share localStorage.
const session = conversations.session({ storage: localStorage, name: 'chat' });
const chat = chatOf(session);

// Back can restore this page from the back/forward cache, with a conversation that has been cleared since.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted) return;
  document.body.style.visibility = 'hidden';
  location.reload();
});

function startNewChat() {
  clearSession(session);
  location.reload();
}

function describe(error: Error): string {
  const code = error instanceof CallError ? error.code : undefined;
  if (code === 'state-conflict') return 'This chat has continued in another tab.';
  if (code === 'state-refused') return "The server's key has changed. Start a new chat.";
  return error.message;
}

function App() {
  const { messages, status, error, sendMessage, stop, resumeStream } = useChat({ chat, resume: true });
  const isOffline = useSyncExternalStore(watch, () => isReconnecting);
  const [text, setText] = useState('');
  const isBusy = status === 'submitted' || status === 'streaming';
  const canSend = status === 'ready' && text.trim() !== '';

  return (
    <main>
      <header>
        <h1>Table for tonight</h1>
        <button onClick={startNewChat}>New chat</button>
      </header>
      <div className="scroller">
        <div role="log" aria-busy={isBusy}>
          {messages.length === 0 && status === 'ready' && (
            <Welcome ask={(text) => void sendMessage({ text })} />
          )}
          {messages.map((message) => (
            <Message key={message.id} message={message} isLive={isBusy && message === messages.at(-1)} />
          ))}
          {error && (
            <p role="alert">
              {describe(error)} <button onClick={() => void resumeStream()}>Try again</button>
            </p>
          )}
        </div>
      </div>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!canSend) return;
          void sendMessage({ text });
          setText('');
        }}
      >
        <p role="status">{isOffline && 'Reconnecting…'}</p>
        <input
          aria-label="Message"
          placeholder="Ask for a table"
          maxLength={4_000}
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        <button hidden={isBusy} disabled={!canSend}>
          Send
        </button>
        <button hidden={!isBusy} type="button" onClick={() => void stop()}>
          Stop
        </button>
      </form>
    </main>
  );
}

function Welcome({ ask }: { ask: (text: string) => void }) {
  return (
    <div className="welcome">
      <h2>An agent that outlives its server</h2>
      <p>
        Ask for a table, and kill the server while the agent works. It finishes its answer, and books only
        once.
      </p>
      {suggestions.map((text) => (
        <button key={text} onClick={() => ask(text)}>
          {text}
        </button>
      ))}
    </div>
  );
}

createRoot(document.querySelector('#app') as HTMLElement).render(
  <StrictMode>
    <App />
    <Panel />
  </StrictMode>,
);
