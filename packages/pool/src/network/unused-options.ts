import type { MessageTransport } from '@rserpool/wire';
import { sendingOptionsIn } from './sctp-options.ts';
import type { SctpOptions } from './sctp-options.ts';
import type { TransportChoice } from './transport-choice.ts';
import type { Log } from '../log.ts';

/** Warns, once for each component, if an option such as `multipath` meets a transport that cannot follow it. */
export class UnusedOptions {
  readonly #log: Log;
  /** The given options of our own SCTP; empty after the warning. */
  #names: readonly string[];

  constructor(options: SctpOptions, log: Log) {
    this.#names = sendingOptionsIn(options);
    this.#log = log;
  }

  checkChoice({ name }: TransportChoice): void {
    if (name !== 'sctp-udp' && name !== 'sctp-raw')
      this.#warn(`the transport is '${name}'; remove the option, or choose 'sctp-udp'`);
  }

  /** A client follows the protocol of each pool, whatever its own choice. */
  checkServer(pool: string, { protocol }: MessageTransport): void {
    if (protocol === 'tcp')
      this.#warn(
        `the servers of pool '${pool}' use TCP; give them the option too, or RSERPOOL_TRANSPORT=sctp-udp`,
      );
  }

  #warn(reason: string): void {
    if (this.#names.length === 0) return;
    const text = `only 'sctp-udp' and 'sctp-raw' have ${this.#names.join(', ')}, but ${reason}`;
    this.#names = [];
    this.#log('warn', 'option has no effect', { text });
  }
}
