import type {
  AsapMessage,
  SessionFailure,
  SessionHello,
  SessionReceipt,
  SessionWelcome,
} from '@rserpool/wire';
import { causeOfFailure, causeOfNotice } from '@rserpool/wire';
import type { Association, Message } from '../../port/association.ts';
import { ControlChannel } from '../control-channel.ts';
import type { ControlChannelHandler, ControlChannelOptions } from '../control-channel.ts';
import { OrderedSender, orderedStreamOf } from './ordered-sender.ts';
import { ReadCounts } from './read-counts.ts';
import { SendBacklog } from './send-backlog.ts';
import { isWantedElement, noticeMessage } from '../session-notices.ts';

type UserKind =
  /** The user has sent nothing yet. It is sent notices, which do no harm if it does not know them. */
  | 'unknown'
  /** The user has begun without asking for receipts, as RSPLIB and clients of calls do. It is sent no notices. */
  | 'plain'
  | 'wants-receipts';

/** An element's connection to one user. It sends everything in the right order, and adds the notices that the user understands. */
export class UserLink {
  readonly control: ControlChannel;
  readonly #association: Association;
  readonly #sender: OrderedSender;
  readonly #welcome: SessionWelcome;
  readonly #readCounts: ReadCounts;
  #kind: UserKind = 'unknown';
  #backlog: SendBacklog | undefined;
  #isCongested = false;

  constructor(
    association: Association,
    welcome: SessionWelcome,
    handler: ControlChannelHandler,
    options: ControlChannelOptions,
  ) {
    const sender = {
      remote: association.remote,
      send: (message: Message) => this.#transmit(message),
      fence: () => association.fence?.(),
    };
    this.#association = association;
    this.#welcome = welcome;
    this.control = new ControlChannel(sender, handler, options);
    this.#readCounts = new ReadCounts(orderedStreamOf(sender));
    this.#sender = new OrderedSender(sender);
    this.#sender.setGreeting(() => this.control.encode(noticeMessage(welcome)));
  }

  get wantsReceipts(): boolean {
    return this.#kind === 'wants-receipts';
  }

  /** Also true while it is unknown whether the user understands them. */
  get getsNotices(): boolean {
    return this.#kind !== 'plain';
  }

  get isCongested(): boolean {
    return this.#isCongested;
  }

  /** The messages that are queued or in progress; 0 unless the user wants receipts. */
  get unfinishedCount(): number {
    return this.#readCounts.unfinishedCount;
  }

  get backlogBytes(): number {
    return this.#backlog?.sizeBytes ?? 0;
  }

  /** Only for a sender that uses one stream, since a fence does not wait in the backlog. */
  keepBacklog(): void {
    this.#backlog ??= new SendBacklog(this.#association);
  }

  /** @returns false if the user wants another pool */
  acceptHello(hello: SessionHello): boolean {
    const isWanted = isWantedElement(hello, this.#welcome);
    if (hello.wantsReceipts || !isWanted) this.#sender.greet();
    if (!hello.wantsReceipts) this.onActivity();
    else if (this.#kind === 'unknown') this.#kind = 'wants-receipts';
    return isWanted;
  }

  /** The user has sent something that its hello would have preceded. */
  onActivity(): void {
    if (this.#kind !== 'unknown') return;
    this.#kind = 'plain';
    this.#sender.setGreeting(undefined);
  }

  onMessage(message: Message): void {
    this.onActivity();
    if (this.wantsReceipts) this.#readCounts.onReceived(message);
  }

  /** The application has finished all messages but the last `unreadCount`. */
  updateReadCounts(unreadCount: number): void {
    this.#readCounts.update(unreadCount);
  }

  /** Lets the user release messages that were read. Receipts must not pile up for a user that does not read. */
  sendReceiptIfDue(): void {
    if (this.#readCounts.isReceiptDue && !this.#isCongested)
      this.control.send(noticeMessage(this.#receipt('open')));
  }

  /** @param unreadCount how many of the last messages go back to the user */
  sendEndReceipt(
    status: Exclude<SessionReceipt['status'], 'open'>,
    unreadCount: number,
    failure?: SessionFailure,
  ): void {
    if (!this.getsNotices) return;
    const receipt = causeOfNotice(this.#receipt(status, unreadCount));
    const causes = failure === undefined ? [receipt] : [receipt, causeOfFailure(failure)];
    this.sendInOrder({ type: 'error', causes });
  }

  sendRejection(code: number, unreadCount: number): void {
    const receipts = this.wantsReceipts ? [causeOfNotice(this.#receipt('closed', unreadCount))] : [];
    if (!this.wantsReceipts) this.#sender.setGreeting(undefined); // clients of calls expect no welcome
    this.sendInOrder({ type: 'error', causes: [{ code, data: new Uint8Array(0) }, ...receipts] });
  }

  /** @returns false if the sender should wait for room */
  send(message: Message): boolean {
    return this.#sender.send(message);
  }

  sendInOrder(message: AsapMessage): void {
    this.#sender.sendInOrder(this.control.encode(message));
  }

  /** @returns whether there is room for the application too */
  onWritable(): boolean {
    this.#isCongested = this.#backlog?.onWritable() === false;
    return !this.#isCongested;
  }

  /** Closes the association after the last message. */
  close(): void {
    (this.#backlog ?? this.#association).close();
  }

  takeBacklog(): readonly Message[] {
    return this.#backlog?.takeAll() ?? [];
  }

  #receipt(status: SessionReceipt['status'], unreadCount?: number): SessionReceipt {
    return { type: 'receipt', status, readCounts: this.#readCounts.report(unreadCount) };
  }

  #transmit(message: Message): boolean {
    const hasRoom = (this.#backlog ?? this.#association).send(message);
    this.#isCongested ||= !hasRoom;
    return hasRoom;
  }
}
