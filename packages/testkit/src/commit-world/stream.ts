// The protocol of the stream world. A server sends numbered frames, saves checkpoints, and also commits the links of a chain.
import type { Chain } from './chain.ts';

export const frameCount = 150;

/** The private part of a state. The immutable part is {@link title}, and the public one the number of the next frame. */
export interface Progress {
  readonly chain: Chain;
  /** Counts the checkpoints. */
  readonly step: number;
}

export interface Frame {
  readonly number: number;
  /** The server's, when it sent the frame. */
  readonly progress: Progress;
}

export const title = 'film';

export function jsonBytes(value: Progress | Frame | number | string, minBytes = 0): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value).padEnd(minBytes));
}

export const noStreamCounts = {
  finishedStreams: 0,
  checkpoints: 0,
  /** Checkpoints that a later one has replaced, because the connection was congested. */
  replacedCheckpoints: 0,
  /** Failovers between the first and the last frame. */
  interruptedStreams: 0,
  /** Cookies in parts that have got another key between two frames. */
  resealedParts: 0,
  /** Requests that were withdrawn while frames and checkpoints were arriving. */
  withdrawnInStreams: 0,
} as const;

export type StreamCounts = Record<keyof typeof noStreamCounts, number>;
