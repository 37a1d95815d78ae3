import type { PoolElement, ServedSession } from '@rserpool/pool';
import { serveSessions } from '../serve-sessions.ts';
import type { ServiceOptions } from '../serve-sessions.ts';

/** The pool that RSPLIB's discard server uses. */
export const discardPool = 'DiscardPool';

/**
 * Registers an element that reads every message, and answers none.
 * @throws RSerPoolError like PoolElement.register
 */
export function serveDiscard(options: ServiceOptions = {}): Promise<PoolElement> {
  return serveSessions({ ...options, pool: options.pool ?? discardPool }, discardMessages);
}

/** Resolves when the session is over. Messages that nobody reads would block their sender. */
export async function discardMessages(session: ServedSession): Promise<void> {
  session.warnsOfUnread = false;
  const messages = session[Symbol.asyncIterator]();
  while ((await messages.next()).done !== true);
}
