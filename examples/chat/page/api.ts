// The page's user, and its clients of the two routes.
import { useSyncExternalStore } from 'react';
import { connect } from 'rserpool/rpc/browser';
import { signIn } from '../demo/login.ts';
import type { Conversation } from '../server/conversation.ts';
import type { inboxRoute } from '../server/route.ts';

const { user, authorization } = signIn();
export { user };
export const isManager = user?.isManager === true;

let isReconnecting = false;
const watchers = new Set<() => void>();
const watch = (watcher: () => void) => (watchers.add(watcher), () => watchers.delete(watcher));
function onReconnect(isNow: boolean) {
  isReconnecting = isNow;
  watchers.forEach((watcher) => watcher());
}
export const useReconnecting = (): boolean => useSyncExternalStore(watch, () => isReconnecting);

// The page says that it is reconnecting, so it can wait for as long as the servers are away.
const options = { headers: { authorization }, onReconnect, timeoutMs: Infinity };
export const conversations = connect<typeof Conversation>('/api/chat', options);
export const inbox = connect<typeof inboxRoute>('/api/inbox', options);
