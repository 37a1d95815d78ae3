import type { Association, AssociationHandler, Host, TransportPort } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { partnerMessages, textOf } from './partner-messages.ts';
import type { PartnerMessage } from './partner-messages.ts';
import type { Partnership } from './partnership.ts';

const reconnectMs = 100;
const noAnswer = 'it does not answer; check its host, the network and the firewall';

/**
 * The connections between two dispatchers: each opens one, so that both find the other soon after a start. Messages go over the latest one, on which a new list
 * of calls comes first.
 */
export class PartnerLink {
  /** Why the last attempt to connect has failed. */
  failure = noAnswer;
  readonly #host: Host;
  readonly #transport: Pick<TransportPort, 'connect'>;
  readonly #partner: MessageTransport;
  readonly #partnership: Partnership;
  /** Those that are up, the latest last. */
  readonly #associations: Association[] = [];
  #abort: () => void = () => undefined;
  #isClosed = false;

  /** @param partner where the other dispatcher listens */
  constructor(
    host: Host,
    transport: Pick<TransportPort, 'connect'>,
    partner: MessageTransport,
    partnership: Partnership,
  ) {
    this.#host = host;
    this.#transport = transport;
    this.#partner = partner;
    this.#partnership = partnership;
    this.#connect();
  }

  send(message: PartnerMessage): void {
    const association = this.#associations.at(-1);
    if (association === undefined) return;
    const data = Buffer.from(textOf(message));
    try {
      association.send({ payloadProtocolId: 0, streamId: 0, data });
    } catch (error) {
      this.#host.log('warn', 'a call is too large for the other dispatcher to get a copy', { error });
    }
  }

  /** For {@link TransportPort.listen}. */
  readonly accept = (association: Association): AssociationHandler => {
    let isUp = true;
    this.#host.setTimer(0, () => isUp && this.#onUp(association)); // not inside this call
    return this.#handler(
      () => association,
      () => (isUp = false),
    );
  };

  close(): void {
    this.#isClosed = true;
    this.#abort();
  }

  #connect(): void {
    const association = this.#transport.connect(
      this.#partner,
      this.#handler(
        () => association,
        () => {
          this.failure = whyEnded(association);
          this.#partnership.onUnreachable(association.wasRefused === true);
          if (!this.#isClosed) this.#host.setTimer(reconnectMs, () => this.#connect());
        },
      ),
    );
    this.#abort = () => association.abort();
  }

  #handler(association: () => Association, onDown: () => void): AssociationHandler {
    return {
      onUp: () => this.#onUp(association()),
      onWritable: () => undefined,
      onMessage: ({ data }) => this.#onMessage(data, association()),
      onDown: () => {
        this.#onDown(association());
        onDown();
      },
    };
  }

  #onUp(association: Association): void {
    this.#associations.push(association);
    this.#partnership.onConnected();
  }

  #onDown(association: Association): void {
    const index = this.#associations.indexOf(association);
    if (index < 0) return;
    const wasLatest = index === this.#associations.length - 1;
    this.#associations.splice(index, 1);
    if (this.#associations.length === 0) this.#partnership.onPartnerGone();
    else if (wasLatest) this.#partnership.onConnected();
  }

  #onMessage(data: Uint8Array, association: Association): void {
    const { data: message, error } = partnerMessages.safeParse(jsonOf(data));
    if (message !== undefined) this.#partnership.onMessage(message);
    else {
      // No dispatcher sends what its partner's version lacks.
      this.#host.log('error', 'message of the other dispatcher not understood', { error });
      association.abort();
    }
  }
}

function jsonOf(data: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(data).toString());
  } catch {
    return undefined;
  }
}

function whyEnded({ denial, tlsFailure = denial, wasRefused }: Association): string {
  if (tlsFailure !== undefined) return `${tlsFailure}; check that both have the same --partner-keys`;
  return wasRefused === true ? 'the connection is refused; check its process and the firewall' : noAnswer;
}
