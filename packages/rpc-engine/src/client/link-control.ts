import type {
  Association,
  FailoverReason,
  Message,
  SelectedElement,
  SessionElement,
} from '@rserpool/pool-engine';
import {
  ControlChannel,
  isRejection,
  isWantedElement,
  logWrongPool,
  noticeMessage,
  noticesOf,
  refusal,
} from '@rserpool/pool-engine/internal';
import type { AsapError, AsapMessage, SessionHello } from '@rserpool/wire';
import type { CallClientOptions } from './client-options.ts';

/** The ASAP messages on a client's link to one server: the pool's name, business cards and rejections. */
export class LinkControl {
  readonly #options: CallClientOptions;
  readonly #element: SessionElement;
  readonly #abort: (reason: FailoverReason) => void;
  readonly #channel: ControlChannel;
  #hello: SessionHello | undefined;
  #recommended: readonly SelectedElement[] = [];

  constructor(
    options: CallClientOptions,
    association: Association,
    element: SessionElement,
    abort: (reason: FailoverReason) => void,
  ) {
    const { host, profile = 'rfc' } = options;
    this.#options = options;
    this.#element = element;
    this.#abort = abort;
    const handler = {
      onControlMessage: (message: AsapMessage) => this.#onMessage(message),
      onUndecodable: () => abort('misbehaved'),
      onFlood: () => abort('misbehaved'),
    };
    this.#channel = new ControlChannel(association, handler, { host, profile });
  }

  /** From the server's business card. */
  get recommended(): readonly SelectedElement[] {
    return this.#recommended;
  }

  /**
   * Lets a server of another pool, which may have taken over the address, reject the connection.
   * @param isRecommended a business card has named the server, which may then be of any pool
   */
  namePool(isRecommended: boolean): void {
    const { poolHandle } = this.#options;
    const elementId = isRecommended ? this.#element.elementId : 0;
    this.#hello = { type: 'hello', poolHandle, elementId, wantsReceipts: false };
    if (this.#element.transport.use === 'data-control') this.#channel.send(noticeMessage(this.#hello));
  }

  receive(message: Message): void {
    this.#channel.receive(message);
  }

  #onMessage(message: AsapMessage): void {
    const { poolHandle, selector } = this.#options;
    if (message.type === 'business-card') {
      if (message.poolHandle === poolHandle && selector.ignoresRecommendations !== true)
        this.#recommended = message.elements;
    } else if (message.type === 'error') this.#onError(message);
    else this.#channel.ignore(message);
  }

  #onError(message: AsapError): void {
    const { host, poolHandle, selector } = this.#options;
    const { elementId } = this.#element;
    const [notice] = noticesOf(message);
    if (notice?.type === 'welcome' && this.#hello !== undefined && !isWantedElement(this.#hello, notice)) {
      logWrongPool(host, poolHandle, elementId, notice);
      selector.reportFailure(poolHandle, elementId, refusal);
      this.#abort('rejected');
    } else if (isRejection(message)) this.#abort('rejected');
    else if (notice === undefined) this.#channel.ignore(message);
  }
}
