import type { Message } from '../../port/association.ts';
import { callMessage } from '../call-messages.ts';
import type { CallReply, CallRequest, Received, Welcome } from '../call-messages.ts';
import { shortMessage } from '../short-heads.ts';
import type { EncodedValue } from '../values.ts';

/** How one server speaks. All else in the client knows only today's messages, and asks `version` before it uses a newer feature. */
export interface ServerDialect {
  readonly version: number;
  /** Undefined if the server does not introduce itself. */
  readonly welcome: Welcome | undefined;
  /** @returns undefined if the server needs no such message */
  write(request: CallRequest, value: EncodedValue, cookie: Uint8Array | undefined): Message | undefined;
  read(reply: Received<CallReply>): Received<CallReply>;
}

export function dialectOf(welcome: Welcome): ServerDialect {
  return {
    version: welcome.version,
    welcome,
    write: (request, value, cookie) =>
      shortMessage(welcome.version, request, value, cookie) ?? callMessage(request, value, cookie),
    read: (reply) => reply,
  };
}
