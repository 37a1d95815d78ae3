import type { MessageTransport } from '@rserpool/wire';
import type { Association, AssociationHandler, Message, ProgressDirection } from '../../port/association.ts';
import type { DownReason } from '../../port/channel.ts';

/** A pool element that a session uses, has used or may use. */
export interface SessionElement {
  readonly elementId: number;
  readonly transport: MessageTransport;
}

/** Opens an association to a pool element, as {@link TransportPort.connect} does. */
export type ElementConnector = (remote: MessageTransport, handler: AssociationHandler) => Association;

/**
 * An association with one element. Its handler changes when it is up: until then it belongs to the search, and
 * afterwards to the session.
 */
export class ElementConnection implements AssociationHandler {
  readonly element: SessionElement;
  readonly association: Association;
  #handler: AssociationHandler | undefined;

  constructor(element: SessionElement, connect: ElementConnector, handler: AssociationHandler) {
    this.element = element;
    this.#handler = handler;
    this.association = connect(element.transport, this);
  }

  moveTo(handler: AssociationHandler): void {
    this.#handler = handler;
  }

  /** Aborts the association without further callbacks. */
  discard(): void {
    this.#handler = undefined;
    this.association.abort();
  }

  onUp(): void {
    this.#handler?.onUp();
  }

  onConnectRefused(): void {
    this.#handler?.onConnectRefused?.();
  }

  onMessage(message: Message): void {
    this.#handler?.onMessage(message);
  }

  onWritable(): void {
    this.#handler?.onWritable();
  }

  onProgress(direction: ProgressDirection): void {
    this.#handler?.onProgress?.(direction);
  }

  onEndPending(): void {
    this.#handler?.onEndPending?.();
  }

  onDown(reason: DownReason, undelivered: readonly Message[]): void {
    this.#handler?.onDown(reason, undelivered);
  }
}
