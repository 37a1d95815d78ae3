import type { ServedSession } from '@rserpool/core';
import { callFailures, overloaded } from '../call-failures.ts';
import { callMessage, sealMethod } from '../call-messages.ts';
import type { Answer, Away, CallReply, CallRequest, Received } from '../call-messages.ts';
import { forOldClient } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { ClientDialect } from '../server/dialect.ts';
import { version2Keying } from './version-2-client.ts';

/** The number that the server gives to the one session of such a connection. */
export const soleSession = 1;

/**
 * Makes a client of version 1 look like a later one. Its connection is one session, or has none. Cookies travel in ASAP's messages, values are
 * JSON, and the only way to send it to another server is to end the connection.
 */
export class Version1Client implements ClientDialect {
  readonly version = 1;
  readonly canMove = false;
  readonly canPace = false;
  readonly keepsProgress = false;
  readonly keepsJournals = false;
  readonly keyingOf = version2Keying;
  readonly takesAsText = (): boolean => false;
  readonly adapt = forOldClient;
  readonly #connection: ServedSession;
  readonly #isSession: boolean;
  readonly #once: ReadonlySet<string>;
  /** Without a session: the methods of the calls that have no answer, by their number. */
  readonly #methods = new Map<number, string>();
  #hasBegunOnce = false;

  /** @param once methods that must not run twice */
  constructor(connection: ServedSession, isSession: boolean, once: ReadonlySet<string>) {
    this.#connection = connection;
    this.#isSession = isSession;
    this.#once = once;
  }

  read(request: Received<CallRequest>): Received<CallRequest> | undefined {
    const { head } = request;
    if (head.type === 'open' || head.type === 'release') return undefined;
    if (head.type !== 'call') return request;
    if (head.method === sealMethod) {
      this.#fail(head.id, { code: callFailures.unknownMethod, message: "there is no method ''" });
      return undefined;
    }
    if (!this.#isSession) this.#methods.set(head.id, head.method);
    return { ...request, head: { ...head, session: this.#isSession ? soleSession : undefined } };
  }

  send(reply: CallReply, value: EncodedValue, cookie: Uint8Array | undefined): boolean {
    let hasRoom = true;
    if (reply.type === 'away') hasRoom = this.#sendAway(reply);
    else if ('state' in reply) hasRoom = this.#answer(reply, value);
    else if (reply.type === 'working') hasRoom = this.#connection.send(callMessage(reply));
    if (cookie !== undefined) this.#connection.sendCookie(cookie);
    return hasRoom;
  }

  /** A rejection tells the client that nobody has begun what is left, which matters for calls that must run once only. */
  finish(): boolean {
    if (this.#isSession || this.#hasBegunOnce) this.#connection.close();
    else this.#connection.reject();
    return true;
  }

  #answer({ type, id, state }: Answer, value: EncodedValue): boolean {
    if (type === 'progress') return true;
    if (type !== 'item') this.#methods.delete(id);
    return this.#connection.send(callMessage({ type, id, state }, value));
  }

  #sendAway({ id, reason, begun }: Away): boolean {
    const method = this.#methods.get(id) ?? '';
    if (!this.#isSession && reason === 'overloaded') return this.#fail(id, overloaded(method));
    if (this.#isSession && reason === 'moved') this.#connection.close();
    else if (this.#isSession) this.#connection.reject();
    this.#hasBegunOnce ||= begun.length > 0 && this.#once.has(method);
    return true;
  }

  #fail(id: number, failure: object): boolean {
    return this.#answer({ type: 'error', id, state: 0 }, JSON.stringify(failure));
  }
}
