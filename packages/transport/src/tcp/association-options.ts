import type { Socket } from 'node:net';
import type { Association, AssociationHandler } from '@rserpool/pool-engine';
import { encodeControlFrame, type HelloFrame, type MessageTransport } from '@rserpool/wire';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import type { TransportLog } from '../transport-log.ts';
import type { HeldFramesOptions } from './held-frames.ts';
import type { SharedIntervals } from './shared-intervals.ts';

export interface TcpAssociationOptions {
  readonly socket: Socket;
  readonly limits: TransportLimits;
  readonly timing: TransportTiming;
  readonly log: TransportLog;
  readonly budgets: HeldFramesOptions['budgets'];
  /** The transport's timers for heartbeats. Default: the association has its own timer. */
  readonly intervals?: SharedIntervals;
  /** Accept a peer that uses ASAP without framing. */
  readonly acceptBareAsap: boolean;
  readonly role: ConnectingRole | AcceptingRole;
}

export type TcpAssociationSettings = Omit<TcpAssociationOptions, 'role'>;

export interface ConnectingRole {
  readonly remote: MessageTransport;
  readonly handler: AssociationHandler;
}

export interface AcceptingRole {
  /** Called after the peer's hello, so that the application never sees connections without one. */
  accept(association: Association): AssociationHandler;
}

/** Tells the peer the options that concern it. */
export function helloOf({ limits, timing }: TcpAssociationSettings, repeatsHandshake: boolean): Uint8Array {
  const [{ maxMessageBytes }, { heartbeatTimeoutMs }] = [limits, timing];
  const hello = { type: 'hello', maxMessageBytes, heartbeatTimeoutMs, readsWhilePaused: true } as const;
  return encodeControlFrame(repeatsHandshake ? { ...hello, repeatsHandshake } : hello);
}

/** The times for heartbeats, from this side's options and the peer's hello. */
export function heartbeatTimesOf(
  { timing }: TcpAssociationSettings,
  hello: HelloFrame,
): Record<'intervalMs' | 'timeoutMs' | 'peerTimeoutMs', number> {
  return {
    intervalMs: timing.heartbeatIntervalMs,
    timeoutMs: timing.heartbeatTimeoutMs,
    peerTimeoutMs: hello.heartbeatTimeoutMs,
  };
}
