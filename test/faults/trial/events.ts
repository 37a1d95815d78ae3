// What the programs of the trial tell their runner, as lines of JSON.

/** Resources of a process after garbage collection. */
export interface Memory {
  readonly heapBytes: number;
  readonly bufferBytes: number;
  readonly residentBytes: number;
  readonly descriptors: number;
}

/** An operation that did not end as it does on a local object. */
export interface Mishap {
  readonly kind: 'wrong' | 'lost' | 'stuck';
  readonly pool: string;
  /** Its arguments, and what happened. */
  readonly text: string;
  readonly sinceMs: number;
  /** Of the error. */
  readonly code?: string | undefined;
  readonly uploadBytes?: number | undefined;
  /** Only for a stream: the items that it had delivered. */
  readonly receivedItems?: number | undefined;
  /** Its handler calls the payments. */
  readonly isOrder?: boolean | undefined;
}

/** A request through the proxy. */
export interface Proxied {
  readonly event: 'proxied';
  readonly id: string;
  readonly method: 'GET' | 'POST';
  /** A number is a status other than 200. */
  readonly outcome: 'right' | 'wrong' | 'reset' | 'stuck' | number;
  readonly sinceMs: number;
}

/** A session with commits has ended. */
export interface ChainCounts {
  readonly messages: number;
  /** Requests that have timed out. */
  readonly withdrawn: number;
  /** Without those that withdraw a request. */
  readonly failovers: number;
  readonly failoversInClose: number;
}

/** A step of a feed, whose session outlives its client. A feed is opened again in each life, and verified by its final state. */
export interface FeedStep {
  readonly event: 'feed';
  readonly stage: 'opened' | 'committed' | 'verified';
  readonly name: string;
  /** The number of rows in its state. */
  readonly position: number;
}

export type Report =
  | Proxied
  | FeedStep
  | ({ readonly event: 'chain' } & ChainCounts)
  /** A web server has got the head of such a request. */
  | { readonly event: 'arrived'; readonly id: string }
  | { readonly event: 'joined'; readonly pool: string; readonly elementId: number }
  /** A server has had a call. It says so at most once a second. */
  | { readonly event: 'work'; readonly pool: string }
  /** A client has left a server. */
  | { readonly event: 'left'; readonly elementId: number; readonly reason: string; readonly sinceMs: number }
  /** A client has been waiting for a pool, and has had no answer at all from it. */
  | { readonly event: 'outage'; readonly pool: string; readonly sinceMs: number }
  /** A client has so much open at a pool that calls queue. It says so at most once a second. */
  | { readonly event: 'crowd'; readonly pool: string }
  /** The process had something to do, and got no processor. */
  | { readonly event: 'starved'; readonly sinceMs: number }
  | ({ readonly event: 'mishap'; readonly episode: string } & Mishap)
  | {
      readonly event: 'episode';
      readonly name: string;
      readonly operations: number;
      readonly sizeBytes: number;
    }
  /** A command has ended after its `--leave-limit`. The runner reports it. */
  | { readonly event: 'left-in-haste'; readonly sinceMs: number }
  | { readonly event: 'ordering' }
  | {
      readonly event: 'receipt';
      readonly key: string;
      readonly cents: number;
      readonly isThroughGateway?: true;
    }
  /** A client has no traffic. */
  | { readonly event: 'resting' }
  | { readonly event: 'memory'; readonly memory: Memory };

export type TimedReport = Report & { readonly atMs: number };

/** The monotonic clock, which all processes of a machine share. */
export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/** Linux writes to a pipe at once, so a report outlives a kill that follows it. */
export function report(what: Report): void {
  process.stdout.write(`${JSON.stringify({ ...what, atMs: nowMs() })}\n`);
}
