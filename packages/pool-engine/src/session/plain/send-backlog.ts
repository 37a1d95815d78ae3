import type { Association, Message } from '../../port/association.ts';
import { Outbox } from '../outbox.ts';

/**
 * Stands between an association and a sender that cannot wait when it is asked to, since its messages are made already. They wait here, in
 * order, where the transport would abort. The sender must bound them.
 */
export class SendBacklog {
  readonly #association: Association;
  readonly #outbox = new Outbox(Infinity, Infinity);
  #isCongested = false;
  #closesWhenEmpty = false;

  constructor(association: Association) {
    this.#association = association;
  }

  get sizeBytes(): number {
    return this.#outbox.sizeBytes;
  }

  /** @returns false if the sender should wait */
  send(message: Message): boolean {
    if (this.#isCongested) this.#outbox.push(message);
    else this.#isCongested = !this.#association.send(message);
    return !this.#isCongested;
  }

  /** @returns whether there is room for the sender too */
  onWritable(): boolean {
    this.#isCongested = false;
    for (let next; (next = this.#outbox.shift()) !== undefined && this.send(next););
    if (this.#closesWhenEmpty) this.close();
    return !this.#isCongested;
  }

  /** Closes the association after the last message. */
  close(): void {
    this.#closesWhenEmpty = true;
    if (this.#outbox.length === 0) this.#association.close();
  }

  takeAll(): readonly Message[] {
    return this.#outbox.takeAll();
  }
}
