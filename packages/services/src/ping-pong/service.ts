import type { PoolElement, ServedSession } from '@rserpool/pool';
import {
  decodePingPongCookie,
  encodePingPong,
  encodePingPongCookie,
  type Ping,
  decodePingPong,
  pingPongPpid,
} from '@rserpool/wire';
import { serveSessions } from '../serve-sessions.ts';
import type { ServiceOptions } from '../serve-sessions.ts';

/** The pool that RSPLIB's ping-pong programs use. */
export const pingPongPool = 'PingPongPool';

/** The response to a ping. The reply must be sent first, because the state cookie says that it was sent. */
export interface PongAndState {
  readonly pong: Uint8Array;
  /** Content of the state cookie, from which the next element continues. */
  readonly state: Uint8Array;
}

/**
 * Numbers the replies of one session. The numbers continue from the previous element.
 */
export class PongNumbering {
  #nextReplyNumber = 1n;

  /** Continues from the state of the previous element. @returns false for the state of another service, which is ignored */
  resume(state: Uint8Array): boolean {
    const cookie = decodePingPongCookie(state);
    if (cookie.ok) this.#nextReplyNumber = cookie.message.nextReplyNumber;
    return cookie.ok;
  }

  answer(ping: Ping): PongAndState {
    const replyNumber = this.#nextReplyNumber++;
    return {
      pong: encodePingPong({ type: 'pong', messageNumber: ping.messageNumber, replyNumber, data: ping.data }),
      state: encodePingPongCookie({ nextReplyNumber: this.#nextReplyNumber }),
    };
  }
}

export interface PingPongServiceOptions extends ServiceOptions {
  /** End each session after this many replies, to demonstrate a failover. Default: never. */
  readonly failAfterReplies?: number;
}

/**
 * Registers an element that answers pings. It saves its reply number in a state cookie, so that the next element can continue counting.
 * @throws RSerPoolError like PoolElement.register
 */
export function servePingPong(options: PingPongServiceOptions = {}): Promise<PoolElement> {
  const { failAfterReplies = Infinity, ...serviceOptions } = options;
  return serveSessions({ ...serviceOptions, pool: options.pool ?? pingPongPool }, (session) =>
    servePings(session, failAfterReplies, options),
  );
}

async function servePings(
  session: ServedSession,
  failAfterReplies: number,
  { log }: PingPongServiceOptions,
): Promise<void> {
  const numbering = new PongNumbering();
  let replies = 0;
  let resumed = false;
  for await (const { data, streamId } of session) {
    if (!resumed && session.state !== undefined) {
      // If there is a state, it arrives before the first message.
      if (!numbering.resume(session.state))
        log?.('warn', 'cookie of another service ignored', { peer: session.peer });
    }
    resumed = true;
    const decoded = decodePingPong(data);
    if (!decoded.ok || decoded.message.type !== 'ping') {
      log?.('warn', 'not a ping', {
        peer: session.peer,
        error: decoded.ok ? decoded.message.type : decoded.error.text,
      });
      continue;
    }
    const { pong, state } = numbering.answer(decoded.message);
    const sent = session.send(pong, { payloadProtocolId: pingPongPpid, streamId });
    session.saveState(state); // without waiting for the reply, so that nothing can come between them
    await sent;
    if (++replies >= failAfterReplies) {
      void session.close(); // now, and not at the next ping, because RSPLIB's client never repeats a ping
      return;
    }
  }
}
