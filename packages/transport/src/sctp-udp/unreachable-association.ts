import { checkMessage } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, Message } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { sctpTransportOf } from './sctp-udp-association.ts';

/** An association that could not be started. In the next turn it is 'unreachable', and hands back all messages. */
export class UnreachableAssociation implements Association {
  readonly local = sctpTransportOf(0, []);
  readonly remote: MessageTransport;
  /** Always 0, because the association ends at once and holds no messages. */
  readonly unreadBytes = 0;
  readonly #maxMessageBytes: number;
  readonly #messages: Message[] = [];
  #acceptsMessages = true;
  #isAborted = false;

  /** @param inNextTurn calls back when the present turn of events is over */
  constructor(
    inNextTurn: (callback: () => void) => unknown,
    remote: MessageTransport,
    handler: AssociationHandler,
    maxMessageBytes: number,
  ) {
    this.remote = remote;
    this.#maxMessageBytes = maxMessageBytes;
    inNextTurn(() => {
      this.#acceptsMessages = false;
      handler.onDown(this.#isAborted ? 'aborted' : 'unreachable', this.#messages);
    });
  }

  send(message: Message): boolean {
    checkMessage(message, this.#maxMessageBytes);
    if (this.#acceptsMessages) this.#messages.push(message);
    return true;
  }

  roundTripTimeMs(): undefined {
    return undefined;
  }

  pause(): void {
    // There is nothing to receive.
  }

  resume(): void {
    // There is nothing to receive.
  }

  close(): void {
    this.#acceptsMessages = false;
  }

  abort(): void {
    this.#acceptsMessages = false;
    this.#isAborted = true;
  }
}
