import type { ServedSession } from '@rserpool/core';
import { sendBulk, travelsAsBulk } from '../bulk-messages.ts';
import { callMessage, probeId } from '../call-messages.ts';
import type { CallHead, CallReply, CallRequest, Received } from '../call-messages.ts';
import { versionWith } from '../call-versions.ts';
import { version2Client, version2Keying } from '../compatibility/version-2-client.ts';
import { sessionKeyMark, stepKeyMark } from '../history-name.ts';
import { shortMessage } from '../short-heads.ts';
import { travelsAsText } from '../text-results.ts';
import type { EncodedValue } from '../values.ts';
import { ItemBuffers } from './item-buffers.ts';
import { namedScheme, numberedScheme, stepScheme } from './key-scheme.ts';
import type { CallKeying } from './key-scheme.ts';
import type { SessionHistory } from './session-history.ts';

/** How one client speaks. All else in the server knows only today's messages. */
export interface ClientDialect {
  readonly version: number;
  /** Sent away, a session can stay without a server, or wait for one with room. */
  readonly canMove: boolean;
  /** It gives credit for single items. */
  readonly canPace: boolean;
  /** It keeps histories and checkpoints, and learns that a call is a stream. If not, a `progress` is dropped, and must bring no cookie. */
  readonly keepsProgress: boolean;
  readonly keepsJournals: boolean;
  /** Gets back the large items that `send` has sent. */
  readonly itemBuffers?: ItemBuffers;
  keyingOf(head: CallHead, history: SessionHistory | undefined): CallKeying;
  /** Whether this result travels without JSON. */
  takesAsText(result: unknown): boolean;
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
  const itemBuffers = new ItemBuffers();
  const dialect: ClientDialect = {
    version,
    canMove: true,
    canPace: true,
    keepsProgress: true,
    keepsJournals: version >= versionWith.journals,
    itemBuffers,
    keyingOf,
    takesAsText: travelsAsText,
    read: (request) => (request.head.type === 'call' && request.head.id === probeId ? undefined : request),
    send: (reply, value, cookie) =>
      travelsAsBulk(version, reply, value)
        ? sendBulk(connection, reply, value, cookie, itemBuffers.release)
        : connection.send(shortMessage(version, reply, value, cookie) ?? callMessage(reply, value, cookie)),
    adapt: (value) => value,
    finish: () => false,
  };
  return version === 2 ? version2Client(dialect) : dialect;
}

function keyingOf({ key, sorted }: CallHead, history: SessionHistory | undefined): CallKeying {
  if (key === undefined) return { name: key, scheme: numberedScheme };
  if (key.startsWith(stepKeyMark)) return { name: key, scheme: stepScheme };
  const original = history?.originalOf(key);
  if (original !== undefined || sorted !== true) return version2Keying({ key: original ?? key });
  const ofSession = key.startsWith(sessionKeyMark) ? history?.fingerprint(key) : undefined;
  return { name: ofSession ?? key, scheme: namedScheme };
}
