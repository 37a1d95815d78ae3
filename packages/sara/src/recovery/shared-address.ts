import type { ClientMedia } from './address-claim.ts';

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
