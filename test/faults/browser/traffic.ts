// One user's requests at the load balancer. They show which failures have really hit that user.
import assert from 'node:assert/strict';

export interface PlatformError {
  readonly status: 429 | 500;
  readonly retryAfterSeconds?: number;
  /** 'before' does not forward the request. 'after' lets it run, and discards its response. */
  readonly when: 'before' | 'after';
}

export const platformErrors = (['before', 'after'] as const).flatMap((when): PlatformError[] => [
  { status: 429, when },
  { status: 429, when, retryAfterSeconds: 1 },
  { status: 500, when },
]);

/** After `skips` requests for the method, the next `count` get the error. */
interface Injection {
  readonly method: string;
  readonly error: PlatformError;
  skips: number;
  count: number;
}

/** A request with its response. */
export interface Exchange {
  /** A 'call' starts a run. The others look that run up, to confirm its frames or because it is silent. */
  readonly kind: 'call' | 'confirmation' | 'probe';
  readonly run: string | undefined;
  /** The browser client had a journal when it sent the request. */
  readonly hasJournal: boolean;
  readonly injected: PlatformError | undefined;
  readonly startMs: number;
  endMs: number;
  /** The process to which the request was forwarded. */
  pid?: number;
  /** The response has told the client that the call has steps. */
  opensJournal?: boolean;
}

function parse(body: string): { id?: string; run?: string; ticket?: string; journal?: string } {
  try {
    return JSON.parse(body) as object;
  } catch {
    return {}; // a preflight, or a check of the origin
  }
}

export class Traffic {
  /** Since the user's latest call began. */
  exchanges: Exchange[] = [];
  injection: Injection | undefined;

  record(url: string, body: string): Exchange {
    const { id, run, ticket, journal } = parse(body);
    const kind = id ? 'call' : ticket ? 'confirmation' : 'probe';
    const earlier = this.exchanges.filter((each) => each.run === run);
    const confirmsJournal = kind === 'confirmation' && earlier.some((each) => each.opensJournal);
    const exchange: Exchange = {
      kind,
      run,
      hasJournal: journal !== undefined || confirmsJournal || earlier.some((each) => each.hasJournal),
      injected: this.#nextError(url),
      startMs: performance.now(),
      endMs: Infinity,
    };
    this.exchanges.push(exchange);
    return exchange;
  }

  /** The codes of the injected errors that the client must not retry, because the call had no journal. */
  get terminalCodes(): string[] {
    return this.exchanges.flatMap(({ injected, hasJournal }) =>
      injected && !hasJournal ? [`http-${injected.status}`] : [],
    );
  }

  /** Counts the requests that got an injected error, or whose process failed while the call depended on it. */
  countHits(hasFailed: (pid: number | undefined, startMs: number, endMs: number) => boolean): number {
    return this.exchanges.filter(({ kind, injected, pid, startMs, endMs }, index) => {
      // A run stays in its process between requests, until the next run replaces it.
      const nextRun = this.exchanges.slice(index + 1).find((each) => each.kind === 'call');
      const neededUntilMs = kind === 'call' ? (nextRun?.startMs ?? Infinity) : endMs;
      return injected !== undefined || hasFailed(pid, startMs, neededUntilMs);
    }).length;
  }

  /** Holds only if all requests stem from one click. Probes run beside other requests, so they do not count. */
  checkRetryAfter(): void {
    let earliestMs = 0;
    for (const { injected, startMs } of this.exchanges.filter(({ kind }) => kind !== 'probe')) {
      assert.ok(startMs >= earliestMs, 'Retry-After is ignored');
      earliestMs = startMs + 1_000 * (injected?.retryAfterSeconds ?? 0);
    }
  }

  #nextError(url: string): PlatformError | undefined {
    const { injection } = this;
    if (!injection || !url.endsWith(`/${injection.method}`) || injection.skips-- > 0) return undefined;
    return injection.count-- > 0 ? injection.error : undefined;
  }
}
