import { isSameAddress } from './address.ts';
import { isAbandoned, isOver } from './call.ts';
import type { Call, SipServer } from './call.ts';

/** The sessions of a server that are not over. */
export interface ServerCounts extends Readonly<Record<Counted, number>> {
  readonly server: SipServer;
}

type Counted = 'ringing' | 'talking' | 'abandoned' | 'streams' | NonNullable<Call['kind']>;

/** Counts sessions as they change, so that nobody has to look at all of them for a number. */
export class SessionCounts {
  readonly #servers = new Map<number, Record<Counted | 'all', number> & { server: SipServer }>();

  /** Those that have sessions. */
  get servers(): readonly ServerCounts[] {
    return [...this.#servers.values()];
  }

  /** All but single requests, which their senders repeat. */
  get lasting(): number {
    return [...this.#servers.values()].reduce((sum, { all, request }) => sum + all - request, 0);
  }

  of(elementId: number): ServerCounts | undefined {
    return this.#servers.get(elementId);
  }

  total(what: Counted): number {
    return this.servers.reduce((sum, counts) => sum + counts[what], 0);
  }

  count(call: Call, change: 1 | -1): void {
    if (isOver(call)) return;
    const { server, kind, state, streams } = call;
    const counts = this.#servers.get(server.elementId) ?? { ...none, server };
    const answered = isAbandoned(call) ? 'abandoned' : 'talking';
    counts[kind ?? (state === 'established' ? answered : 'ringing')] += change;
    counts.streams += change * streams.length;
    counts.all += change;
    if (change > 0 && !isSameAddress(counts.server, server)) counts.server = server;
    if (counts.all === 0) this.#servers.delete(server.elementId);
    else this.#servers.set(server.elementId, counts);
  }
}

const none = {
  all: 0,
  ringing: 0,
  talking: 0,
  abandoned: 0,
  streams: 0,
  registration: 0,
  subscription: 0,
  request: 0,
};
