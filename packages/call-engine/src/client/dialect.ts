import type { Message } from '@rserpool/core';
import { callMessage } from '../call-messages.ts';
import type { CallReply, CallRequest, Received, Welcome } from '../call-messages.ts';
import { version2Server } from '../compatibility/version-2-server.ts';
import type { KeyOrder } from '../server/key-scheme.ts';
import { shortMessage } from '../short-heads.ts';
import type { EncodedValue } from '../values.ts';

/** How one server speaks. All else in the client knows only today's messages, and asks `version` before it uses a newer feature. */
export interface ServerDialect {
  readonly version: number;
  /** Undefined if the server does not introduce itself. */
  readonly welcome: Welcome | undefined;
  /** For a call with a key that begins there. */
  readonly keyOrder: KeyOrder;
  /** It names a new history after each call with an effect. */
  readonly movesHistory: boolean;
  /** @returns undefined if the server needs no such message */
  write(request: CallRequest, value: EncodedValue, cookie: Uint8Array | undefined): Message | undefined;
  read(reply: Received<CallReply>): Received<CallReply>;
}

export function dialectOf(welcome: Welcome): ServerDialect {
  const dialect: ServerDialect = {
    version: welcome.version,
    welcome,
    keyOrder: 'sorted',
    movesHistory: true,
    write: (request, value, cookie) =>
      shortMessage(welcome.version, request, value, cookie) ?? callMessage(request, value, cookie),
    read: (reply) => reply,
  };
  return welcome.version === 2 ? version2Server(dialect) : dialect;
}
