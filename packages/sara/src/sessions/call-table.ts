import type { Host } from '@rserpool/core';
import { isSameAddress } from './address.ts';
import type { Address } from './address.ts';
import { isOver, withStream } from './call.ts';
import type { Call, Side, Stream } from './call.ts';

/** How long a message of an ended call may still be sent again (RFC 3261 section 17, timers B, F, H and J). */
const retransmissionMs = 32_000;

/** What to do with a packet of a stream. */
export interface Onward {
  readonly callId: string;
  /** The dispatcher's port from which it goes on. */
  readonly port: number;
  readonly to: Address;
}

/** A port of a call: whose packets come there, and of which kind. */
interface MediaPort {
  readonly callId: string;
  readonly index: number;
  readonly side: Side;
  readonly kind: 'rtp' | 'rtcp';
}

const portUses = [
  { side: 'client', kind: 'rtp' },
  { side: 'client', kind: 'rtcp' },
  { side: 'server', kind: 'rtp' },
  { side: 'server', kind: 'rtcp' },
] as const;

/** What comes to a port from one address, and goes on to another. */
export interface Flow {
  readonly port: number;
  readonly from: Address | undefined;
  readonly to: Address | undefined;
}

/** The flows of all ports of a call, as far as they are known. */
export function flowsOf({ streams }: Call): readonly Flow[] {
  return streams.flatMap(({ port, client, server }) =>
    portUses.map(({ side, kind }, offset) => {
      const [own, other] = side === 'client' ? [client, server] : [server, client];
      return { port: port + offset, from: own[kind], to: other[kind] };
    }),
  );
}

export interface CallTableEvents {
  /** A call is new, or has changed. */
  onCall(call: Call): void;
  /** An ended call is forgotten. */
  onCallGone(call: Call): void;
  /** A stream is over. @param port its first one */
  onPortsFree(port: number): void;
}

/** All calls, and whose packets come to which port. */
export class CallTable {
  readonly #host: Host;
  readonly #events: CallTableEvents;
  readonly #calls = new Map<string, Call>();
  readonly #ports = new Map<number, MediaPort>();
  /** Calls that have not ended, by server. */
  readonly #counts = new Map<number, number>();

  constructor(host: Host, events: CallTableEvents) {
    this.#host = host;
    this.#events = events;
  }

  /** With those that have ended a moment ago. */
  get size(): number {
    return this.#calls.size;
  }

  get(id: string): Call | undefined {
    return this.#calls.get(id);
  }

  values(): Iterable<Call> {
    return this.#calls.values();
  }

  /** Calls of a server that have not ended. */
  countOf(elementId: number): number {
    return this.#counts.get(elementId) ?? 0;
  }

  put(given: Call): void {
    const before = this.#calls.get(given.id);
    // Another call may get the ports of this one while it is still remembered.
    const call = isOver(given) ? { ...given, streams: [] } : given;
    this.#calls.set(call.id, call);
    this.#count(before, -1);
    this.#count(call, 1);
    const isKept = ({ port }: Stream): boolean => call.streams.some((stream) => stream.port === port);
    this.#freePorts(before?.streams.filter((stream) => !isKept(stream)));
    if (isOver(call) && (before === undefined || !isOver(before)))
      this.#host.setTimer(retransmissionMs, () => {
        const now = this.#calls.get(call.id);
        if (now !== undefined && isOver(now)) this.remove(call.id); // or else the client has tried again, with success
      });
    for (const [index, { port }] of call.streams.entries())
      for (const [offset, use] of portUses.entries())
        this.#ports.set(port + offset, { callId: call.id, index, ...use });
    this.#events.onCall(call);
  }

  remove(id: string): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    this.#calls.delete(id);
    this.#count(call, -1);
    this.#freePorts(call.streams);
    this.#events.onCallGone(call);
  }

  /**
   * A packet has come to a port. Its source is remembered: clients and servers often send from another address than they announce (several
   * networks, NAT). But only the machines that the call is about may do that, or anybody could take its audio.
   * @returns undefined: drop it
   */
  route(port: number, from: Address): Onward | undefined {
    const use = this.#ports.get(port);
    const call = use && this.#calls.get(use.callId);
    const stream = call?.streams[use?.index ?? 0];
    if (use === undefined || call === undefined || stream === undefined) return undefined;
    const { side, kind } = use;
    const known = stream[side][kind];
    if (!isSameAddress(known, from)) {
      if (from.host !== known?.host && from.host !== call[side].host) return undefined;
      this.put(withStream(call, use.index, { ...stream, [side]: { ...stream[side], [kind]: from } }));
    }
    const other = side === 'client' ? 'server' : 'client';
    const to = stream[other][kind];
    return to && { callId: call.id, port: side === 'client' ? port + 2 : port - 2, to };
  }

  #freePorts(streams: readonly Stream[] = []): void {
    for (const { port } of streams) {
      for (const offset of portUses.keys()) this.#ports.delete(port + offset);
      this.#events.onPortsFree(port);
    }
  }

  #count(call: Call | undefined, change: number): void {
    if (call === undefined || isOver(call)) return;
    const { elementId } = call.server;
    const count = this.countOf(elementId) + change;
    if (count === 0) this.#counts.delete(elementId);
    else this.#counts.set(elementId, count);
  }
}
