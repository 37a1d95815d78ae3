import type { Message } from '../../port/association.ts';
import { diverged } from '../call-failures.ts';
import { callMessage } from '../call-messages.ts';
import type { Answer, CallHead, CallReply, CallRequest, Received } from '../call-messages.ts';
import { ItemChecksum } from '../item-checksum.ts';
import { canonicalForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { ServerDialect } from '../client/dialect.ts';
import { withEffect } from './version-2-server.ts';

/** A stream whose first items the caller has already. */
interface Replay {
  readonly head: CallHead;
  readonly items: ItemChecksum;
}

/**
 * Makes a server of version 1 look like a later one. It knows no numbers of sessions, since its connection is the session. It takes only JSON.
 * It compares no items, so a stream that runs again is asked for from its start, and compared here.
 */
export class Version1Server implements ServerDialect {
  readonly version = 1;
  readonly welcome = undefined;
  readonly keyOrder = 'kept';
  readonly movesHistory = false;
  readonly #cancel: (id: number) => void;
  /** By the number of the call. */
  readonly #replays = new Map<number, Replay>();

  constructor(cancel: (id: number) => void) {
    this.#cancel = cancel;
  }

  write(request: CallRequest, value: EncodedValue): Message | undefined {
    if (request.type === 'open' || request.type === 'release') return undefined;
    if (request.type !== 'call') return callMessage(request);
    if (request.received > 0) this.#replays.set(request.id, { head: request, items: new ItemChecksum() });
    const head = { ...request, received: 0, session: undefined, checksum: undefined };
    return callMessage(head, canonicalForm(value));
  }

  read(reply: Received<CallReply>): Received<CallReply> {
    return withEffect(this.#compared(reply));
  }

  #compared(reply: Received<CallReply>): Received<CallReply> {
    const { head: answer } = reply;
    const replay = 'state' in answer ? this.#replays.get(answer.id) : undefined;
    if (replay === undefined || !('state' in answer)) return reply;
    const { head, items } = replay;
    if (answer.type === 'item') items.add(reply.encoded);
    if (answer.type === 'item' && items.count < head.received) return withType(answer, 'stream');
    this.#replays.delete(head.id);
    if (answer.type === 'error') return reply;
    if (answer.type === 'item' && items.text === head.checksum) return withType(answer, 'stream');
    if (answer.type === 'item') this.#cancel(head.id);
    return withType(answer, 'error', diverged(head.method, head.received));
  }
}

function withType({ id, state }: Answer, type: Answer['type'], value?: unknown): Received<Answer> {
  return { head: { type, id, state }, value, encoded: undefined, cookie: undefined };
}
