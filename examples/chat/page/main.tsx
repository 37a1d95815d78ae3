// A customer sees their own conversation. A manager sees the list of all, or the one that the address names.
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Panel, SignIn } from '../demo/panel.tsx';
import { conversations, isManager, user } from './api.ts';
import { ChatView } from './chat-view.tsx';
import { SupportChat } from './chat.ts';
import { Inbox } from './inbox.tsx';

const customer = isManager ? new URLSearchParams(location.search).get('customer') : user?.name;
const chat = customer ? new SupportChat(conversations.session({ id: customer })) : undefined;
chat?.act({ name: 'load' });

// After a logout, Back can restore this page from the back/forward cache, with the last user's conversation.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted) return;
  document.body.style.visibility = 'hidden';
  location.reload();
});

createRoot(document.querySelector('#app') as HTMLElement).render(
  <StrictMode>
    {chat && <ChatView chat={chat} title={`Tea shop support: ${customer}`} />}
    {!chat && (user ? <Inbox /> : <SignIn />)}
    <Panel />
  </StrictMode>,
);
