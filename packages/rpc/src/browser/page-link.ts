import { HttpClient } from './http-client.ts';
import type { PageOptions } from './options.ts';
import { RelayClock } from './relay-clock.ts';

/** Lookups in one search for a run, each of which a load balancer may send anywhere: at first, after a success, and at least. */
export const searchLookups = { first: 8, proven: 32, fewest: 2 };

/** What the calls of one `connect` share: the options, and what their requests have shown about the way to the relays. */
export class PageLink {
  readonly options: PageOptions;
  readonly http: HttpClient;
  readonly clock = new RelayClock();
  #maxLookups = searchLookups.first;
  readonly #reconnecting = new Set<object>();

  constructor(options: PageOptions) {
    this.options = options;
    this.http = new HttpClient(options);
  }

  get maxLookups(): number {
    return this.#maxLookups;
  }

  /** Searches keep failing, as with serverless functions. */
  get isRoaming(): boolean {
    return this.#maxLookups === searchLookups.fewest;
  }

  onRunFound(): void {
    this.#maxLookups = searchLookups.proven;
  }

  onSearchFailed(): void {
    this.#maxLookups = Math.max(searchLookups.fewest, this.#maxLookups / 4);
  }

  /** Drives `onReconnect`. @param cause why the call is retrying; undefined if it no longer is */
  report(call: object, cause?: Error): void {
    const calls = this.#reconnecting;
    const wasReconnecting = calls.size > 0;
    if (cause === undefined) calls.delete(call);
    else calls.add(call);
    const isReconnecting = calls.size > 0;
    // In a microtask, so that an exception of the callback does not fail the call.
    if (isReconnecting !== wasReconnecting)
      queueMicrotask(() => this.options.onReconnect?.(isReconnecting, cause));
  }
}
