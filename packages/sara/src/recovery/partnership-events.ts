import type { SipServer } from '../sessions/call.ts';
import type { ClientMedia } from './address-claim.ts';
import type { PartnerMessage } from './partner-messages.ts';

export interface PartnershipEvents {
  /** This dispatcher has to serve from now on. */
  onActive(reason: string): void;
  /** Another one serves. This one has to stop at once. @param isHandover this one has told it to, a moment ago */
  onStandby(reason: string, isHandover?: boolean): void;
  /** The partner has said which servers the pool has. */
  onServers?(pool: readonly SipServer[]): void;
  /** Sends a message if there is a connection, which may be a new one since `onConnected`. */
  send(message: PartnerMessage): void;
  /** Without this, only the connection says whether the partner serves. */
  readonly address?: SharedAddress;
}

/** The virtual IP, as a partnership uses it. */
export interface SharedAddress {
  readonly clientMedia: ClientMedia | undefined;
  /** Asks whether a dispatcher serves there. A result goes to `Partnership.onProbeResult`. */
  probe(): void;
  /** Tells the neighbours once that this host has it. */
  announce(): void;
  /** If it reaches the partner, it goes to its `Partnership.onBeacon`. */
  sendBeacon(): void;
}

/** 'closed': the host that has the address says that no process has the port. */
export type ProbeResult = 'served' | 'closed';
