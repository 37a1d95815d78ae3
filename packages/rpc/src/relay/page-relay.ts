import { randomUUID } from 'node:crypto';
import { callFailures, firstSuspectLoss } from '@rserpool/rpc-engine';
import type { HolderParts, LossCounts } from '@rserpool/rpc-engine';
import type { Lookup } from '../browser/protocol.ts';
import { isSessionId } from '../named/store.ts';
import { ApiError } from './api-error.ts';
import type { Caller } from './callers.ts';
import { respondOverloaded, respondWith } from './frame-writer.ts';
import type { Respond } from './frame-writer.ts';
import { NamedRelayedCall } from './named-relayed-call.ts';
import { pageRequestLimits, readPageRequest } from './page-request.ts';
import { PausePolicy } from './pause-policy.ts';
import { RelayedCall } from './relayed-call.ts';
import type { RelayedRun, RunParts } from './relayed-call.ts';
import { RelayFull, RequestRoom } from './request-room.ts';
import type { RoomOptions } from './request-room.ts';
import type { RelayedPool } from './wire-error.ts';

/** Calls of pages without a session that are remembered, and runs with losses. */
const maxSeenCalls = 65_536;
/** Pages choose the name. */
const maxLoggedMethodLength = 200;
/** After this many tickets of its own in a row, a relay assumes that it is alone, or that load balancing is sticky. */
const stickyTickets = 16;

interface PostedByPage {
  readonly pool: RelayedPool;
  readonly method: string;
  readonly caller: Caller;
  readonly respond: Respond;
  /** Tells that the page has left before the response has begun. */
  readonly signal: { readonly aborted: boolean };
}

/** Serves the requests of `rserpool/rpc/browser`, for a gateway or a `handler`. */
export class PageRelay {
  readonly room: RequestRoom;
  /** Defined if it holds named sessions. It then serves no others, since a page could bring an older state in a token. */
  readonly #holder: HolderParts | undefined;
  /** Begins its tickets. */
  readonly #name = randomUUID();
  /** By the name that the page has drawn, which nobody else knows. */
  readonly #runs = new Map<string, RelayedRun>();
  readonly #seenCalls = new Set<string>();
  /** Ended runs of calls that have lost a server. If such a run has broken off, its page asks whether this relay has survived it. */
  readonly #runsWithLosses = new Set<string>();
  /** `announced`: it has told its pages of a shutdown. `turning-away`: it also begins no further run. */
  #phase: 'serving' | 'announced' | 'turning-away' = 'serving';
  #tickets = 0;
  #ownTicketsInARow = stickyTickets;

  constructor(options: RoomOptions, holder?: HolderParts) {
    this.#holder = holder;
    this.room = new RequestRoom(options);
  }

  get isDraining(): boolean {
    return this.#phase !== 'serving';
  }

  /** Resolves at the end of the run that the request begins, which may outlast the response. @throws ApiError */
  async serve(posted: PostedByPage, body: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      await this.room.read(posted.pool.host, body, pageRequestLimits, (text) => this.#answer(posted, text));
    } catch (thrown) {
      if (!(thrown instanceof RelayFull)) throw thrown;
      respondOverloaded(posted.respond, { code: thrown.code, message: thrown.message });
    }
  }

  /** Tells the pages that their runs may be cut off, so that they do not blame their calls. */
  announceDrain(): void {
    if (this.isDraining) return;
    this.#phase = 'announced';
    for (const { writer } of this.#runs.values()) writer.sendNow({ draining: true });
  }

  /** Announces a drain, and has pages take their further calls to other relays. Lookups still continue the runs that have begun. */
  turnPagesAway(): void {
    this.announceDrain();
    this.#phase = 'turning-away';
  }

  /** Ends runs, and has their pages resend the calls. */
  moveRuns(which: 'streams' | 'all'): void {
    for (const run of this.#runs.values()) if (run.isStream || which === 'all') run.move();
  }

  /** Resolves when the present runs have ended. */
  async runsEnded(): Promise<void> {
    await Promise.all([...this.#runs.values()].map(({ ended }) => ended));
  }

  #answer({ pool, method, caller, respond, signal }: PostedByPage, text: string): Promise<void> {
    if (signal.aborted) throw new ApiError(400, 'bad-request', 'the request was cut off');
    const given = readPageRequest(text);
    if (!('id' in given)) {
      this.#lookUp(given, respond);
      return Promise.resolve();
    }
    const { run, replaces } = given;
    if (replaces !== undefined) this.#runs.get(replaces)?.writer.close();
    if (this.#phase === 'turning-away') {
      turnAway(respond);
      return Promise.resolve();
    }
    if (given.lostRelay === true) warnOfLostRelay(pool, method, given.losses);
    const newTicket = (): string => `${this.#name}/${++this.#tickets}`;
    const parts = { pool, method, caller, request: given, respond, newTicket };
    const call = this.#holder ? beginNamedRun(parts, this.#holder) : this.#beginRun(parts, text.length);
    const { writer, ended } = call;
    this.#runs.set(run, call);
    if (this.isDraining) writer.add({ draining: true });
    return ended.then(() => {
      if (this.#runs.get(run) === call) this.#runs.delete(run);
      if (call.hasLosses) remember(this.#runsWithLosses, run);
    });
  }

  /** @throws ApiError */
  #beginRun(parts: RunParts, requestBytes: number): RelayedRun {
    const { id, token, named, tries } = parts.request;
    if (named !== undefined)
      throw invalid(
        "'session({ id })' needs a 'handler' with the option 'store', and this server has none. The gateway has no named sessions.",
      );
    const request = {
      ...parts.request,
      tries: token === undefined && this.#hasSeen(id) ? Math.max(1, tries) : tries,
    };
    const pauses = new PausePolicy(request, {
      requestBytes,
      isSticky: this.#ownTicketsInARow >= stickyTickets,
    });
    return new RelayedCall({ ...parts, request }, pauses);
  }

  #lookUp({ run, ticket }: Lookup, respond: Respond): void {
    const writer = this.#runs.get(run)?.writer;
    if (ticket === undefined) {
      const miss = this.#runsWithLosses.has(run) ? 'gone' : 'elsewhere';
      writer?.flush();
      respondWith(respond, writer === undefined ? { type: 'miss', miss } : { type: 'update', update: {} });
      return;
    }
    const isOwn = ticket.startsWith(this.#name);
    this.#ownTicketsInARow = isOwn ? this.#ownTicketsInARow + 1 : 0;
    if (writer?.resume(ticket, respond) !== true)
      respondWith(respond, { type: 'miss', miss: isOwn ? 'gone' : 'elsewhere' });
  }

  /** If a connection that was idle breaks before a response, browsers repeat even a POST, and do not tell the page. */
  #hasSeen(id: string): boolean {
    if (this.#seenCalls.has(id)) return true;
    remember(this.#seenCalls, id);
    return false;
  }
}

/** @throws ApiError */
function beginNamedRun(parts: RunParts, holder: HolderParts): RelayedRun {
  const { named } = parts.request;
  if (named === undefined)
    throw invalid("this handler has a 'store', so it serves only named sessions. Use 'session({ id })'.");
  if (!isSessionId(named.session))
    throw invalid("session: the option 'id' must have 1 to 200 characters, without control characters");
  // Under the empty name, a server seals a state without running the hooks.
  if (parts.method === '') throw invalid("expected the method's name as the last segment of the URL's path");
  return new NamedRelayedCall(parts, holder, named);
}

function invalid(text: string): ApiError {
  return new ApiError(400, 'invalid-argument', text);
}

/** The frame says that the call was not made. Without its connection, the page's next request can reach another instance. */
function turnAway(respond: Respond): void {
  const error = { code: callFailures.overloaded, message: 'the instance is shutting down' };
  respondWith((headers) => respond({ ...headers, Connection: 'close' }), { type: 'overloaded', error });
}

function remember(names: Set<string>, name: string): void {
  if (names.add(name).size > maxSeenCalls) names.delete(names.values().next().value ?? '');
}

/** The lost relay cannot name the call, so the next one does. */
function warnOfLostRelay(
  { name: pool, host }: RelayedPool,
  fullMethod: string,
  losses: LossCounts | undefined,
): void {
  if (losses === undefined || losses.recent < firstSuspectLoss) return;
  const method = fullMethod.slice(0, maxLoggedMethodLength);
  const text = `a browser reports that several servers were lost during a call of '${method}' in pool '${pool}'. That call, or another one at those servers, may crash or block them. Check their logs.`;
  host.log('warn', 'servers lost during call', { text, pool, method });
}
