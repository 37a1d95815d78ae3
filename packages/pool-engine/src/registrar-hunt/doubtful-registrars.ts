import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import { transportKey } from '../port/addresses.ts';
import type { Channel } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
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
  readonly #secondChecks = new Map<string, Timer>();
  readonly #secondCheckMs: number;

  constructor(host: RegistrarUserHost, known: KnownRegistrars, listedLifeMs: number) {
    this.#secondCheckMs = 0.75 * listedLifeMs; // the attempt ends before the registrar retires
    this.#host = host;
    this.#known = known;
  }

  /** Connects now, and once more in case the registrar restarts. Later, the address may belong to another installation. */
  check(transport: MessageTransport): void {
    const key = transportKey(transport);
    this.#connect(transport);
    this.#secondChecks.get(key)?.cancel();
    const timer = this.#host.setTimer(this.#secondCheckMs, () => {
      this.#secondChecks.delete(key);
      if (this.#known.isDoubtful(key)) this.#connect(transport);
    });
    this.#secondChecks.set(key, timer);
  }

  stop(): void {
    this.abortChecks();
    for (const timer of this.#secondChecks.values()) timer.cancel();
    this.#secondChecks.clear();
  }

  #connect(transport: MessageTransport): void {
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
