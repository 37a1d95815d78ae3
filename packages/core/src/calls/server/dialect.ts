import type { ServedSession } from '../../session/served-session.ts';
import { callMessage, probeId } from '../call-messages.ts';
import type { CallReply, CallRequest, Received } from '../call-messages.ts';
import { shortMessage } from '../short-heads.ts';
import type { EncodedValue } from '../values.ts';

/** How one client speaks. All else in the server knows only today's messages, and asks `version` before it uses a newer feature. */
export interface ClientDialect {
  readonly version: number;
  /** Sent away, a session can stay without a server, or wait for one with room. */
  readonly canMove: boolean;
  /** @returns undefined for a request that needs nothing more */
  read(request: Received<CallRequest>): Received<CallRequest> | undefined;
  /** @returns false if the connection has no room for more */
  send(reply: CallReply, value: EncodedValue, cookie: Uint8Array | undefined): boolean;
  /** A result, item or error as this client can take it. @throws TransportError invalid-argument */
  adapt(value: EncodedValue): EncodedValue;
  /** The server leaves, and has sent all sessions and calls away. @returns false if it has to wait for the client to close */
  finish(): boolean;
}

export function dialectOf(version: number, connection: ServedSession): ClientDialect {
  return {
    version,
    canMove: true,
    read: (request) => (request.head.type === 'call' && request.head.id === probeId ? undefined : request),
    send: (reply, value, cookie) =>
      connection.send(shortMessage(version, reply, value, cookie) ?? callMessage(reply, value, cookie)),
    adapt: (value) => value,
    finish: () => false,
  };
}
