import type { RequestRefusal, SessionHello, SessionReceipt, SessionWelcome } from '@rserpool/wire';
import { PayloadProtocol } from '../../port/association.ts';
import type { Message } from '../../port/association.ts';
import type { ControlChannel } from '../control-channel.ts';
import type { ElementConnection } from '../search/element-connection.ts';
import { OrderedSender } from './ordered-sender.ts';
import { joinOffer } from '../cookies/parted-cookie-format.ts';
import { SentMessages } from './sent-messages.ts';
import type { QueueLimits, Unprocessed } from './sent-messages.ts';
import { isWantedElement, noticeMessage } from '../session-notices.ts';
import { TermsSender, noTerms } from '../terms-sender.ts';

/** A session's connection to its current element. */
export class ElementLink {
  readonly connection: ElementConnection;
  readonly control: ControlChannel;
  readonly openedAtMs: number;
  readonly #sender: OrderedSender;
  readonly #sent: SentMessages;
  readonly #terms = new TermsSender((notice) => this.control.send(noticeMessage(notice)));
  /** The number by which the element can refuse the last request. */
  #requestNumber: number | undefined;
  #hello: SessionHello | undefined;
  /** The latest receipt with which the element ends the session. */
  #finalReceipt: SessionReceipt | undefined;
  #announcedEnd: 'closed' | 'aborted' | undefined;
  #messagesSent = 0;
  #sentOnStreamZero = 0;
  /** The value of `messagesSent` after the last request, and after the last answered one. */
  #requestPosition = 0;
  #answeredPosition = 0;
  #congested = false;
  #cardTaken = false;
  #offeredToJoin = false;

  constructor(
    connection: ElementConnection,
    control: ControlChannel,
    openedAtMs: number,
    limits: QueueLimits,
  ) {
    this.connection = connection;
    this.control = control;
    this.openedAtMs = openedAtMs;
    this.#sender = new OrderedSender(connection.association);
    this.#sent = new SentMessages(connection.association, limits);
  }

  /** Without a control channel there is no way to send ASAP messages to the element (RFC 5354 section 3.4, Transport Use). */
  get hasControlChannel(): boolean {
    return this.connection.element.transport.use === 'data-control';
  }

  /** Number of application messages. */
  get messagesSent(): number {
    return this.#messagesSent;
  }

  /** Whether messages have to wait. */
  get congested(): boolean {
    return this.#congested;
  }

  /** Whether the element has said that it takes no further messages. It then closes the association itself. */
  get isEnding(): boolean {
    return this.#finalReceipt !== undefined;
  }

  /** How the element has ended the session, whatever then becomes of the association. */
  get announcedEnd(): 'closed' | 'aborted' | undefined {
    return this.#announcedEnd;
  }

  /** Whether the element has read a message. The unread ones have then not caused its failure, and the session has made progress. */
  get hasReadMessages(): boolean {
    return (this.#finalReceipt?.readCounts.size ?? 0) > 0;
  }

  sayHello(hello: SessionHello): void {
    this.#hello = hello;
    if (hello.wantsReceipts) this.#sent.onHello();
    this.#sender.setGreeting(() => this.control.encode(noticeMessage(hello)));
    this.#sender.greet();
  }

  echoCookie(cookie: Uint8Array): void {
    this.#sender.sendInOrder(this.control.encode({ type: 'cookie-echo', cookie }));
  }

  /**
   * A message for an element that is ending becomes undelivered, like one that crosses its close. An application that repeats unanswered
   * messages expects that, since it has not heard of the failover yet.
   * @returns false if the association is congested now @throws if it cannot carry the message
   */
  send(message: Message, terms = noTerms): boolean {
    if (this.#hello !== undefined && !this.isEnding) this.#terms.announce(message, terms);
    this.#congested = this.isEnding || !this.#sender.send(message);
    if (message.streamId === 0) this.#sentOnStreamZero++;
    this.#sent.add(message);
    this.#messagesSent++;
    return !this.#congested;
  }

  /** The last message that was sent is a request. */
  onRequestSent({ streamId }: Message): void {
    this.#requestPosition = this.#messagesSent;
    this.#requestNumber = streamId === 0 ? this.#sentOnStreamZero : undefined;
  }

  isOfLastRequest({ messageNumber }: RequestRefusal): boolean {
    return messageNumber === this.#requestNumber;
  }

  onRequestAnswered(): void {
    this.#answeredPosition = this.#requestPosition;
  }

  /** The number of messages, other than requests, of which neither a receipt nor the reply to a later request says whether they were read. */
  get unconfirmedCount(): number {
    if (this.isEnding) return 0;
    const confirmedCount = Math.max(this.#sent.readCount, this.#answeredPosition);
    return this.#messagesSent - confirmedCount - (this.#requestPosition > confirmedCount ? 1 : 0);
  }

  writable(): void {
    if (!this.isEnding) this.#congested = false;
  }

  /** The element has sent a message or a cookie, so it has started to work on the messages that it got. */
  answered(): void {
    this.#sent.onAnswer();
  }

  /** @returns false if the element is of another pool */
  acceptWelcome(welcome: SessionWelcome): boolean {
    if (this.#hello === undefined) return true;
    this.#sent.onWelcome();
    this.#terms.onWelcome(welcome);
    return isWantedElement(this.#hello, welcome);
  }

  onReceipt(receipt: SessionReceipt): void {
    if (receipt.status === 'open') {
      this.#sent.onReceipt(receipt.readCounts);
      return;
    }
    this.#finalReceipt = receipt;
    if (receipt.status === 'failed') this.#announcedEnd = 'aborted';
    if (receipt.status !== 'closing' || this.#announcedEnd !== undefined) return;
    this.#announcedEnd = 'closed';
    this.control.send(noticeMessage({ type: 'closing-ack' }));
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

  /** All the application's messages on this link, whatever the element has made of them. */
  takeAll(): Unprocessed {
    return this.#sent.takeUnread(new Map());
  }

  /**
   * The application's messages that the element has not processed, once the association is down. An element that rejects the session
   * before its first answer has processed none. Otherwise its receipt says which, and without one only the transport does.
   * @param handedBack the messages that the element's transport has not acknowledged
   */
  takeUnprocessed(wasRejected: boolean, handedBack: readonly Message[]): Unprocessed {
    if (wasRejected && !this.#sent.isAnswered) return this.takeAll();
    if (this.#finalReceipt !== undefined) return this.#sent.takeUnread(this.#finalReceipt.readCounts);
    const messages = handedBack.filter(({ payloadProtocolId }) => payloadProtocolId !== PayloadProtocol.asap);
    return { messages, lostCount: 0 };
  }
}
