import type { AsapMessage, MessageTransport, PoolHandle } from '@rserpool/wire';
import type { NamingHost, Place } from '../names/looked-up-name.ts';
import type { Channel, ChannelConnector } from '../port/channel.ts';
import type { BackOffMs } from '../timer/back-off.ts';

/** The host of an engine that talks to registrars. */
export interface RegistrarUserHost extends NamingHost {
  readonly connectRegistrar: ChannelConnector<AsapMessage, AsapMessage>;
  /** Connects to a registrar that does not become the home registrar. Default: `connectRegistrar`. */
  readonly connectOtherRegistrar?: ChannelConnector<AsapMessage, AsapMessage>;
}

/** All times in milliseconds. */
export interface RegistrarHuntOptions {
  /** Configured registrars; names are looked up before each round of attempts. May be empty where announces are heard. */
  readonly registrars: readonly Place[];
  /**
   * The time for one round of attempts to reach a registrar (T5-Serverhunt of RFC 5352). The time doubles after each round that runs out.
   * Default: 10,000.
   */
  readonly huntTimeoutMs?: number;
  /**
   * The longest pause between two attempts to reach a registrar, and the limit up to which timeouts double (RETRAN-MAX of RFC 5352).
   * Default: 3,000 for pauses, so that a restarted registrar is found soon, and the RFC's 60,000 for timeouts.
   */
  readonly maxRetryDelayMs?: number | undefined;
  /**
   * The first pause after no registrar could be reached, or after a registrar closed the connection without an answer. The pause doubles
   * each time, and is shortened at random by up to half. Default: 500.
   */
  readonly retryDelayMs?: number;
  /**
   * After losing its registrar, a process waits a random time up to this value before it connects to the next registrar. Raise it if many
   * thousands of processes share a registrar, so that they do not all arrive at once. Default: 100.
   */
  readonly lossJitterMs?: number;
  /**
   * Moves to another registrar if that one is clearly nearer than the current one: its round-trip time must be shorter by a third, and by
   * at least 10 ms. So a process returns to the registrar of its own site, usually within 10 seconds after that is back. Open sessions are
   * not affected. Use it with the policies whose names end in `-dpf`. Default: RSERPOOL_NEAREST_REGISTRAR, or false.
   */
  readonly nearestRegistrar?: boolean;
  /** T7-ENRPoutdate (RFC 5352 section 7.1): how long an announced registrar is remembered. */
  readonly announceLifeMs?: number;
  /** How long a registrar is remembered after the home registrar has stopped listing it. */
  readonly listedLifeMs?: number;
  /** Announced and listed transports that are remembered; more are ignored. */
  readonly maxAnnounced?: number;
  /** Associations that registrars opened to this client. For one more, the oldest that is not the home registrar's is aborted. */
  readonly maxAccepted?: number;
  /** Name of the operation scope. Registrars that name another one are not used. Default: none. */
  readonly scope?: string | undefined;
}

export const registrarHuntDefaults = {
  huntTimeoutMs: 10_000,
  maxRetryDelayMs: undefined,
  retryDelayMs: 500,
  lossJitterMs: 100,
  nearestRegistrar: false,
  announceLifeMs: 5_000,
  listedLifeMs: 60_000,
  maxAnnounced: 64,
  maxAccepted: 16,
} as const;

/** The pauses between attempts to reach a registrar. */
export function retryPausesMs({
  retryDelayMs = registrarHuntDefaults.retryDelayMs,
  maxRetryDelayMs,
}: RegistrarHuntOptions): BackOffMs {
  return { min: retryDelayMs, max: maxRetryDelayMs ?? Math.max(retryDelayMs, 3_000) };
}

/** A timeout that doubles up to RETRAN-MAX. One that is longer from the start stays as it is. */
export function timeoutsMs(firstMs: number, { maxRetryDelayMs = 60_000 }: RegistrarHuntOptions): BackOffMs {
  return { min: firstMs, max: Math.max(firstMs, maxRetryDelayMs) };
}

export interface RegistrarHuntEvents {
  /** There is a home registrar, perhaps a new one. Send all requests to it. */
  onHome(channel: Channel<AsapMessage>): void;
  /** The home registrar is gone. The hunt continues with another one unless it is stopped now. */
  onLost(): void;
  /** A message from the home registrar, or from another registrar on a channel that it opened. */
  onMessage(message: AsapMessage, channel: Channel<AsapMessage>): void;
  /** Whether a registrar is tried before the others. Default: all are equal. */
  prefers?(registrar: MessageTransport): boolean;
  /** For `nearestRegistrar`: a pool that a working registrar must know. Undefined while the home registrar should not change. */
  testPool?(): PoolHandle | undefined;
}
