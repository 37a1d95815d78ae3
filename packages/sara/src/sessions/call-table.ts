import type { Host, Timer } from '@rserpool/core';
import { isSameAddress } from './address.ts';
import type { Address } from './address.ts';
import { callKey, isLiveCall, isOver, otherSide } from './call.ts';
import type { Call, EndReason, Side, Stream } from './call.ts';
import { endAfterPacket } from './latching.ts';
import { portUses, secondAddress } from './streams.ts';

/** How long a message may be sent again (RFC 3261 section 17, timers B, F, H and J). */
export const retransmissionMs = 32_000;
/** More packets in a row from an address that a side has left are not late ones: it still is there. */
const latePackets = 50;

/** What to do with a packet of a stream. */
export interface Onward {
  /** The dispatcher's port from which it goes on. */
  readonly port: number;
  readonly to: Address;
  /** See {@link secondAddress}. */
  readonly alsoTo: Address | undefined;
}

/** What changes with each packet, and so is no part of the call that the standby copies. */
export interface Activity {
  /** Of media, from each side. */
  readonly packets: Record<Side, number>;
  readonly mediaAtMs: Record<Side, number>;
  signalledAtMs: number;
  /** A side has left a dialog, and the other one has not agreed yet. */
  closing: { readonly side: Side; readonly tag: string; readonly atMs: number } | undefined;
}

interface Entry extends Activity {
  call: Call;
  expiry: Timer | undefined;
}

interface StreamEntry {
  readonly entry: Entry;
  readonly index: number;
  /** For each port, packets in a row from the former address. */
  readonly late: number[];
}

export interface CallTableEvents {
  /** A call is new, or has changed. */
  onCall(call: Call): void;
  /** A call is forgotten. */
  onCallGone(call: Call): void;
  /** A stream is over. @param port its first one */
  onPortsFree(port: number): void;
  /** A call has ended, here or at the other dispatcher. */
  onCallEnded?(call: Call, activity: Activity): void;
}

/** All sessions, and whose packets come to which port. */
export class CallTable {
  readonly #host: Host;
  readonly #events: CallTableEvents;
  readonly #entries = new Map<string, Entry>();
  readonly #legs = new Index();
  readonly #topics = new Index();
  /** By their first port. */
  readonly #streams = new Map<number, StreamEntry>();
  /** Calls that have not ended, by server. */
  readonly #counts = new Map<number, number>();

  constructor(host: Host, events: CallTableEvents) {
    this.#host = host;
    this.#events = events;
  }

  /** With those that have ended a moment ago. */
  get size(): number {
    return this.#entries.size;
  }

  /** @param key see {@link callKey} */
  get(key: string): Call | undefined {
    return this.#entries.get(key)?.call;
  }

  activity(key: string): Activity | undefined {
    return this.#entries.get(key);
  }

  values(): readonly Call[] {
    return Array.from(this.#entries.values(), ({ call }) => call);
  }

  /** All with one Call-ID. */
  legs(id: string): readonly Call[] {
    return this.#legs.get(id);
  }

  /** All with a topic, the one that changed last at the end. */
  about(topic: string): readonly Call[] {
    return this.#topics.get(topic);
  }

  /** Calls of a server that have not ended. */
  countOf(elementId: number): number {
    return this.#counts.get(elementId) ?? 0;
  }

  /** Adds or changes a call. */
  put(call: Call): void {
    const revision = (this.get(callKey(call))?.revision ?? 0) + 1;
    // Another call may get the ports of this one while it is still remembered.
    this.copy({ ...call, revision, streams: isOver(call) ? [] : call.streams });
  }

  /** Takes a call as the other dispatcher has it. */
  copy(call: Call): void {
    const key = callKey(call);
    const known = this.#entries.get(key);
    const hasEnded = known !== undefined && isLiveCall(known.call) && isOver(call);
    const entry = known ?? this.#add(key, call);
    if (known !== undefined) this.#unlist(known, call.streams);
    entry.call = call;
    entry.signalledAtMs = this.#host.nowMs();
    this.#count(call, 1);
    for (const topic of call.topics ?? []) this.#topics.add(topic, entry);
    call.streams.forEach(({ port }, index) => this.#streams.set(port, { entry, index, late: [0, 0, 0, 0] }));
    const keptMs = call.keptMs ?? (isOver(call) ? retransmissionMs : undefined);
    if (keptMs !== undefined) entry.expiry = this.#host.setTimer(keptMs, () => this.remove(key));
    this.#events.onCall(call);
    if (hasEnded) this.#events.onCallEnded?.(call, entry);
  }

  /** @param endReason of a call that has not ended yet; without it, the call gets no record */
  remove(key: string, endReason?: EndReason): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { call } = entry;
    this.#entries.delete(key);
    this.#legs.delete(call.id, entry);
    this.#unlist(entry, []);
    if (endReason !== undefined && isLiveCall(call))
      this.#events.onCallEnded?.({ ...call, endReason }, entry);
    this.#events.onCallGone(call);
  }

  /** Silence counts from now on, since another dispatcher has heard the calls until now. */
  restartClocks(): void {
    const nowMs = this.#host.nowMs();
    for (const entry of this.#entries.values()) {
      entry.signalledAtMs = nowMs;
      entry.closing = undefined;
      if (entry.call.streams.length > 0) entry.mediaAtMs.server = nowMs;
    }
  }

  /** Whether another call has one of the ports of this one. */
  arePortsTaken(call: Call): boolean {
    const own = this.#entries.get(callKey(call));
    return call.streams.some(({ port }) => (this.#streams.get(port)?.entry ?? own) !== own);
  }

  /** Notes media that does not pass {@link route}. */
  countMedia(key: string, side: Side, packets: number): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    entry.packets[side] += packets;
    entry.mediaAtMs[side] = this.#host.nowMs();
  }

  /**
   * A packet has come to a port. Its source is remembered, see {@link endAfterPacket}.
   * @returns undefined: drop it
   */
  route(port: number, from: Address): Onward | undefined {
    const offset = port % portUses.length;
    const found = this.#streams.get(port - offset);
    const stream = found?.entry.call.streams[found.index];
    const use = portUses[offset];
    if (found === undefined || stream === undefined || use === undefined) return undefined;
    const { entry, index, late } = found;
    const { side, kind } = use;
    const end = stream[side];
    if (isSameAddress(end[kind], from) && (end.firstSource === undefined || kind === 'rtcp'))
      late[offset] = 0;
    else {
      const { call } = entry;
      const moved = endAfterPacket(call, stream, side, kind, from);
      const count = late[offset] ?? 0;
      if (count < latePackets && isSameAddress(end.former?.[kind], from)) late[offset] = count + 1;
      else if (moved === undefined) return undefined;
      else
        this.put({
          ...call,
          streams: call.streams.with(index, { ...stream, [side]: moved }),
        });
    }
    entry.packets[side]++;
    entry.mediaAtMs[side] = this.#host.nowMs();
    const other = stream[otherSide(side)];
    const to = other[kind];
    return to && { port: side === 'client' ? port + 2 : port - 2, to, alsoTo: secondAddress(other, kind) };
  }

  #add(key: string, call: Call): Entry {
    const entry = {
      call,
      expiry: undefined,
      packets: { client: 0, server: 0 },
      mediaAtMs: { client: -Infinity, server: -Infinity },
      signalledAtMs: this.#host.nowMs(),
      closing: undefined,
    };
    this.#entries.set(key, entry);
    this.#legs.add(call.id, entry);
    return entry;
  }

  #unlist(entry: Entry, kept: readonly Stream[]): void {
    const { call } = entry;
    entry.expiry?.cancel();
    this.#count(call, -1);
    for (const topic of call.topics ?? []) this.#topics.delete(topic, entry);
    for (const { port } of call.streams) {
      // The other dispatcher may have given them to a newer call.
      if (this.#streams.get(port)?.entry !== entry || kept.some((stream) => stream.port === port)) continue;
      this.#streams.delete(port);
      this.#events.onPortsFree(port);
    }
  }

  #count(call: Call, change: number): void {
    if (!isLiveCall(call)) return;
    const { elementId } = call.server;
    const count = this.countOf(elementId) + change;
    if (count === 0) this.#counts.delete(elementId);
    else this.#counts.set(elementId, count);
  }
}

/** Entries by a name that several may share. */
class Index {
  readonly #entries = new Map<string, Set<Entry>>();

  get(name: string): readonly Call[] {
    const calls: Call[] = [];
    for (const { call } of this.#entries.get(name) ?? []) calls.push(call);
    return calls;
  }

  add(name: string, entry: Entry): void {
    this.#entries.set(name, (this.#entries.get(name) ?? new Set<Entry>()).add(entry));
  }

  delete(name: string, entry: Entry): void {
    const entries = this.#entries.get(name);
    if (entries?.delete(entry) === true && entries.size === 0) this.#entries.delete(name);
  }
}
