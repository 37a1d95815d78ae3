// The protocol of the commit worlds: JSON, padded with spaces.
import type { Message } from '@rserpool/pool-engine';

/** A client's message. */
export interface Link {
  /** Counts the messages of a session, from 1. */
  readonly id: number;
  /** A 'read' leaves the state as it is, 'poison' makes every server fail, and 'fatal' makes it end the session for good. */
  readonly kind: 'write' | 'read' | 'poison' | 'fatal';
  /** The server commits if it now has this many uncommitted messages. */
  readonly batchSize: number;
  /** Above 0, the server commits at once, with a {@link Reply} of at least this size. */
  readonly replyBytes: number;
  /** The server commits this write at once, and runs the job before it reads on. */
  readonly job?: Job;
}

export interface Job {
  /** The results that are still to be sent, each with its checkpoint. */
  readonly resultsLeft: number;
  /** Whether the server completes the session after them. */
  readonly isLast: boolean;
}

/** A session's state. A lost, repeated or reordered write changes its hash. */
export interface Chain {
  readonly lastId: number;
  readonly hash: number;
  /** Of the last write. */
  readonly job?: Job;
}

export interface Reply {
  /** Of the message that it answers. */
  readonly id: number;
  readonly hash: number;
  /** Only in a result of that message's job. */
  readonly resultsLeft?: number;
}

/** Marks a server's message that belongs to no commit. */
export const noteProtocolId = 77;

export const emptyChain: Chain = { lastId: 0, hash: 1 };

export function extended(chain: Chain, { id, kind, job }: Link): Chain {
  if (kind === 'read') return chain;
  return { lastId: id, hash: (chain.hash * 48_271 + id) % 2_147_483_647, ...(job && { job }) };
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encode(value: Link | Chain | Reply, minBytes = 0): Message {
  return { payloadProtocolId: 0, streamId: 0, data: encoder.encode(JSON.stringify(value).padEnd(minBytes)) };
}

export function decode(data: Uint8Array): unknown {
  return JSON.parse(decoder.decode(data));
}

export const noCommitCounts = {
  sessions: 0,
  /** Messages that a final state includes. */
  committed: 0,
  /** Messages that servers have processed, with repetitions. */
  processed: 0,
  undelivered: 0,
  withdrawn: 0,
  /** Withdrawn requests that a server has dropped, without a failover. */
  droppedRequests: 0,
  /** Results that servers have sent with their checkpoints. */
  results: 0,
  completedSessions: 0,
  largeReplies: 0,
  /** Partial batches that were committed after the end of the messages. */
  lastBatches: 0,
  drainedSessions: 0,
  fullLogs: 0,
  failovers: 0,
  failoversInClose: 0,
  givenUp: 0,
  /** Sessions that a server has ended for good. */
  failedSessions: 0,
} as const;

export type CommitCounts = Record<keyof typeof noCommitCounts, number>;
