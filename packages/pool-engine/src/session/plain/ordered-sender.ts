import type { Association, Message } from '../../port/association.ts';

/** A greeting is repeated on this many streams. Servers abort a client that sends 100 control messages at once. */
const maxGreetedStreams = 16;

/** What was sent since the last fence, and so may still be overtaken by a message of another stream. */
type Unfenced =
  | 'nothing'
  /** Application messages, all on the last stream. */
  | 'one-stream'
  /** Application messages on several streams. */
  | 'several-streams'
  /** A control message, and possibly application messages, all on the last stream. */
  | 'control';

/** The stream within which a message keeps its order. TCP keeps the order of all messages, so there this is always 0. */
export function orderedStreamOf({ remote }: Pick<Association, 'remote'>): (message: Message) => number {
  return remote.protocol === 'sctp' ? ({ streamId }) => streamId : () => 0;
}

/**
 * Keeps control messages such as cookies in order with the application's messages of every stream, although SCTP orders only within a
 * stream.
 *
 * A control message takes the stream of the last message, so a session that uses one stream never waits. Where that is not enough, a fence
 * holds back what follows until the peer has acknowledged all that came before. The receiver needs no logic for this, so it works with
 * every peer.
 */
export class OrderedSender {
  readonly #association: Pick<Association, 'send' | 'fence'>;
  readonly #streamOf: (message: Message) => number;
  #lastStreamId = 0;
  #unfenced: Unfenced = 'nothing';
  #greeting: { readonly encode: () => Message; readonly streamIds: Set<number> } | undefined;

  constructor(association: Pick<Association, 'send' | 'fence' | 'remote'>) {
    this.#association = association;
    this.#streamOf = orderedStreamOf(association);
  }

  /** Sets a control message that must arrive before all others. It is repeated on each stream, which is faster than a fence. */
  setGreeting(encode: (() => Message) | undefined): void {
    this.#greeting = encode && { encode, streamIds: new Set() };
  }

  /** Sends the greeting, unless the stream has had it. */
  greet(streamId = 0): void {
    const greeting = this.#greeting;
    if (greeting === undefined || greeting.streamIds.has(streamId)) return;
    if (greeting.streamIds.size < maxGreetedStreams) {
      this.#association.send({ ...greeting.encode(), streamId });
      greeting.streamIds.add(streamId);
    } else {
      this.#association.fence?.();
      this.#greeting = undefined;
    }
  }

  /** Sends a message of the application, as {@link Association.send} does. */
  send(message: Message): boolean {
    const streamId = this.#streamOf(message);
    const changesStream = streamId !== this.#lastStreamId;
    const needsFence = changesStream && this.#unfenced === 'control';
    if (needsFence) this.#association.fence?.();
    this.greet(streamId);
    const hasRoom = this.#association.send(message);
    if (needsFence || this.#unfenced === 'nothing') this.#unfenced = 'one-stream';
    else if (changesStream) this.#unfenced = 'several-streams';
    this.#lastStreamId = streamId;
    return hasRoom;
  }

  /** Sends a control message that arrives after all earlier messages, and before all later ones. */
  sendInOrder(message: Message): void {
    if (this.#unfenced === 'several-streams') this.#association.fence?.();
    this.greet(this.#lastStreamId);
    this.#association.send({ ...message, streamId: this.#lastStreamId });
    this.#unfenced = 'control';
  }
}
