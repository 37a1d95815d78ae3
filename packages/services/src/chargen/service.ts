import { setImmediate } from 'node:timers/promises';
import type { PoolElement, ServedSession } from '@rserpool/pool';
import { discardMessages } from '../discard/service.ts';
import { serveSessions } from '../serve-sessions.ts';
import type { ServiceOptions } from '../serve-sessions.ts';

/** The pool that RSPLIB's character generator uses. */
export const charGenPool = 'CharGenPool';

/** RSPLIB's message, not the lines of RFC 864: the bytes from 30 to 127, again and again. */
const characters = Uint8Array.from({ length: 1_024 }, (_, index) => 30 + (index % 98));

/** `send` never waits for a user that reads fast enough, so other sessions and the registrar need a turn. */
const messagesPerTurn = 64;

/**
 * Registers an element that sends characters as fast as the user reads them, and ignores what it gets.
 * @throws RSerPoolError like PoolElement.register
 */
export function serveCharGen(options: ServiceOptions = {}): Promise<PoolElement> {
  return serveSessions({ ...options, pool: options.pool ?? charGenPool }, async (session) => {
    await Promise.all([discardMessages(session), generate(session)]);
  });
}

async function generate(session: ServedSession): Promise<void> {
  const leaving = new AbortController();
  session.once('drain', () => leaving.abort());
  for (let sent = 1; !leaving.signal.aborted && !session.signal.aborted; sent++) {
    await session.send(characters, { payloadProtocolId: 0 });
    if (sent % messagesPerTurn === 0) await setImmediate();
  }
}
