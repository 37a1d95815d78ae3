import { randomUUID } from 'node:crypto';
import type { Lookup } from '../browser/protocol.ts';
import { ApiError } from './api-error.ts';
import type { Caller } from './callers.ts';
import { respondOverloaded, respondWith } from './frame-writer.ts';
import type { FrameWriter, Respond } from './frame-writer.ts';
import { pageRequestLimits, readPageRequest } from './page-request.ts';
import { PausePolicy } from './pause-policy.ts';
import { RelayedCall } from './relayed-call.ts';
import type { RelayedPool } from './relayed-call.ts';
import { RelayFull, RequestRoom } from './request-room.ts';
import type { RoomOptions } from './request-room.ts';

/** Calls of pages without a session that are remembered. */
const maxSeenCalls = 65_536;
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
  /** Begins its tickets. */
  readonly #name = randomUUID();
  /** By the name that the page has drawn, which nobody else knows. */
  readonly #runs = new Map<string, FrameWriter>();
  readonly #seenCalls = new Set<string>();
  #tickets = 0;
  #ownTicketsInARow = stickyTickets;

  constructor(options: RoomOptions) {
    this.room = new RequestRoom(options);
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

  #answer({ pool, method, caller, respond, signal }: PostedByPage, text: string): Promise<void> {
    if (signal.aborted) throw new ApiError(400, 'bad-request', 'the request was cut off');
    const given = readPageRequest(text);
    if (!('id' in given)) {
      this.#lookUp(given, respond);
      return Promise.resolve();
    }
    const { id, run, token, tries, replaces } = given;
    if (replaces !== undefined) this.#runs.get(replaces)?.close();
    const request = {
      ...given,
      tries: token === undefined && this.#hasSeen(id) ? Math.max(1, tries) : tries,
    };
    const newTicket = (): string => `${this.#name}/${++this.#tickets}`;
    const pauses = new PausePolicy(request, {
      requestBytes: text.length,
      isSticky: this.#ownTicketsInARow >= stickyTickets,
      hasUnstableScope: () => caller.hasUnstableScope && pool.client.survey.lacksOwners,
    });
    const { writer, ended } = new RelayedCall({ pool, method, caller, request, respond, newTicket, pauses });
    this.#runs.set(run, writer);
    return ended.then(() => {
      if (this.#runs.get(run) === writer) this.#runs.delete(run);
    });
  }

  #lookUp({ run, ticket }: Lookup, respond: Respond): void {
    const writer = this.#runs.get(run);
    if (ticket === undefined) {
      writer?.pause();
      respondWith(
        respond,
        writer === undefined ? { type: 'miss', miss: 'elsewhere' } : { type: 'update', update: {} },
      );
      return;
    }
    const isOwn = ticket.startsWith(this.#name);
    this.#ownTicketsInARow = isOwn ? this.#ownTicketsInARow + 1 : 0;
    if (writer?.resume(ticket, respond) !== true)
      respondWith(respond, { type: 'miss', miss: isOwn ? 'gone' : 'elsewhere' });
  }

  /** If a connection that was idle breaks before a response, browsers repeat even a POST, and do not tell the page. */
  #hasSeen(id: string): boolean {
    const seen = this.#seenCalls;
    if (seen.has(id)) return true;
    if (seen.add(id).size > maxSeenCalls) seen.delete(seen.values().next().value ?? '');
    return false;
  }
}
