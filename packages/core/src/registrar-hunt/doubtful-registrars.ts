import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import type { Channel } from '../port/channel.ts';
import type { KnownRegistrars } from './known-registrars.ts';
import type { RegistrarUserHost } from './registrar-hunt-options.ts';

/**
 * Checks registrars that the home registrar lists as doubtful. To the home registrar, a firewall that
 * rejects packets looks like a killed peer. So a registrar that still accepts this client's connection does not retire.
 */
export class DoubtfulRegistrars {
  readonly #host: RegistrarUserHost;
  readonly #known: KnownRegistrars;
  readonly #opening = new Set<Channel<AsapMessage>>();

  constructor(host: RegistrarUserHost, known: KnownRegistrars) {
    this.#host = host;
    this.#known = known;
  }

  /** Connects only once, since the address may later belong to another installation. */
  check(transport: MessageTransport): void {
    const connect = this.#host.connectOtherRegistrar ?? this.#host.connectRegistrar;
    const channel: Channel<AsapMessage> = connect(transport, {
      onUp: () => {
        if (!this.#opening.delete(channel)) return;
        this.#known.keep(transport);
        channel.close();
      },
      onMessage: () => undefined,
      onDown: () => void this.#opening.delete(channel),
    });
    this.#opening.add(channel);
  }

  abortChecks(): void {
    for (const channel of this.#opening) channel.abort();
    this.#opening.clear();
  }
}
