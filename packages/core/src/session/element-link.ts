import { PayloadProtocol } from '../port/association.ts';
import type { Message } from '../port/association.ts';
import type { ControlChannel } from './control-channel.ts';
import type { ElementConnection } from './element-connection.ts';
import type { Outbox } from './outbox.ts';
import { joinOffer } from './parted-cookie-format.ts';

/** A session's connection to its current element. */
export class ElementLink {
  readonly connection: ElementConnection;
  readonly control: ControlChannel;
  readonly openedAtMs: number;
  /** Everything that was sent before the element started to work. Undefined afterwards, or if it was too much to keep. */
  #unanswered: Outbox | undefined;
  #messagesSent = 0;
  #congested = false;
  #cardTaken = false;
  #offeredToJoin = false;

  constructor(
    connection: ElementConnection,
    control: ControlChannel,
    openedAtMs: number,
    unanswered: Outbox,
  ) {
    this.connection = connection;
    this.control = control;
    this.openedAtMs = openedAtMs;
    this.#unanswered = unanswered;
  }

  /** Number of application messages. */
  get messagesSent(): number {
    return this.#messagesSent;
  }

  /** Whether the association has asked to wait. */
  get congested(): boolean {
    return this.#congested;
  }

  /** @returns false if the association is congested now @throws if it cannot carry the message */
  send(message: Message): boolean {
    this.#congested = !this.connection.association.send(message);
    if (this.#unanswered?.push(message) === false) this.#unanswered = undefined;
    this.#messagesSent++;
    return !this.#congested;
  }

  writable(): void {
    this.#congested = false;
  }

  /** The element has sent a message or a cookie, so it has started to work on the messages that it got. */
  answered(): void {
    this.#unanswered = undefined;
  }

  /** @returns whether this is the element's first business card; a flood of cards must not cause a flood of resolutions */
  acceptBusinessCard(): boolean {
    const isFirst = !this.#cardTaken;
    this.#cardTaken = true;
    return isFirst;
  }

  /** Tells an element that sends cookies in parts, once, that their changes will do. */
  offerToJoin(): void {
    if (!this.#offeredToJoin) this.control.send({ type: 'cookie-echo', cookie: joinOffer });
    this.#offeredToJoin = true;
  }

  /** Picks the application's messages from those that the transport returned. */
  undelivered(handedBack: readonly Message[]): readonly Message[] {
    return handedBack.filter(({ payloadProtocolId }) => payloadProtocolId !== PayloadProtocol.asap);
  }

  /**
   * Messages to send to another element after this one has rejected the session: all of them, acknowledged or not, if
   * it had not started to work.
   */
  rejected(handedBack: readonly Message[]): readonly Message[] {
    return this.#unanswered?.takeAll() ?? this.undelivered(handedBack);
  }
}
