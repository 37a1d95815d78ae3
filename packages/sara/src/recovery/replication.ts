import type { Host } from '@rserpool/core';
import { callKey, isLiveCall } from '../sessions/call.ts';
import type { Call } from '../sessions/call.ts';
import type { CallTable } from '../sessions/call-table.ts';
import { fitsVersion1, fromVersion1, replicationVersion } from './partner-messages.ts';
import type { PartnerMessage } from './partner-messages.ts';

/** Calls that are sent at once. A process that is busy for long would look like one that hangs. */
const batchSize = 25;
const batchPauseMs = 4;
/** A standby that has not begun with a list after this time has missed it. One of version 1, which does not say, has it by then. */
const listedMs = 1_000;
/** Calls whose end is remembered for a standby that is away. It may bring older ones back, which then end by their silence. */
const maxForgotten = 100_000;

/** Keeps the calls equal at both dispatchers. The active one decides, but takes what only the standby knows. */
export class Replication {
  /** What both speak; undefined until the partner has said it. */
  version: number | undefined;
  /** Names the list that this one has last sent or got; 0 while it gets one. */
  list = -1;
  /** Whether both had the same list when the partner last spoke. */
  isInStep = false;
  readonly #host: Host;
  readonly #calls: CallTable;
  readonly #send: (message: PartnerMessage) => void;
  readonly #isActive: () => boolean;
  #listedAtMs = -Infinity;
  /** The list that is coming, and the calls of which it has not spoken yet. */
  #coming: { readonly list: number; readonly unlisted: Set<string> } | undefined;
  /** Since the standby was last in step. */
  readonly #forgotten = new Set<string>();

  constructor(
    host: Host,
    calls: CallTable,
    send: (message: PartnerMessage) => void,
    isActive: () => boolean,
  ) {
    this.#host = host;
    this.#calls = calls;
    this.#send = send;
    this.#isActive = isActive;
  }

  /** Sends what version 1 does not have, if the partner understands it. */
  sendExtended(message: PartnerMessage): void {
    if ((this.version ?? 1) > 1) this.#send(message);
  }

  onCall(call: Call): void {
    if (!this.#isActive()) return;
    if (fitsVersion1(call)) this.#send({ type: 'call', call });
    else this.sendExtended({ type: 'call', call });
  }

  onCallGone(key: string): void {
    if (!this.#isActive()) return;
    this.#send({ type: 'gone', id: key });
    this.#forgotten.add(key);
    if (this.#forgotten.size > maxForgotten)
      this.#forgotten.delete(this.#forgotten.values().next().value ?? key);
  }

  /** Sends all calls, as soon as it knows in which version. */
  sendList(): void {
    this.isInStep = false;
    this.#coming = undefined;
    const list = (this.list = 1 + this.#host.randomUint32());
    if (this.version === undefined) return;
    // Calls that go on come first, in case that the copy is cut short.
    const keys = this.#calls
      .values()
      .toSorted((one, other) => Number(isLiveCall(other)) - Number(isLiveCall(one)))
      .map(callKey);
    const sendFrom = (first: number): void => {
      if (this.list !== list || !this.#isActive()) return;
      this.#listedAtMs = this.#host.nowMs();
      for (const key of keys.slice(first, first + batchSize)) {
        const call = this.#calls.get(key);
        if (call !== undefined) this.onCall(call);
      }
      if (first + batchSize < keys.length)
        this.#host.setTimer(batchPauseMs, () => sendFrom(first + batchSize));
      else this.#send({ type: 'listed', list });
    };
    this.#send({ type: 'list', list });
    sendFrom(0);
  }

  /** For the records of calls that end at the partner. */
  sendPackets(): void {
    const counts = this.#calls
      .values()
      .filter(isLiveCall)
      .map((call): [string, number, number] => {
        const { client = 0, server = 0 } = this.#calls.activity(callKey(call))?.packets ?? {};
        return [callKey(call), client, server];
      });
    while (counts.length > 0) this.sendExtended({ type: 'packets', counts: counts.splice(0, batchSize) });
  }

  onAlive({ role, version = 1, list }: PartnerMessage & { type: 'alive' }): void {
    const common = Math.min(version, replicationVersion);
    const isNew = this.version !== common;
    this.version = common;
    if (!this.#isActive()) {
      if (role === 'active') this.isInStep = list === undefined ? this.list > 0 : list === this.list;
      return;
    }
    const isDue = role === 'standby' && this.#host.nowMs() - this.#listedAtMs > listedMs;
    this.isInStep = list === undefined ? isDue : role === 'standby' && list === this.list;
    if (isNew || (isDue && !this.isInStep && list !== 0)) this.sendList();
    if (this.isInStep) this.#forgotten.clear();
  }

  onMessage(message: PartnerMessage): void {
    const calls = this.#calls;
    if (this.#isActive()) {
      if (message.type === 'missed') this.#onMissed(message.call); // all else is from before a takeover
    } else if (message.type === 'list') {
      this.#coming = { list: message.list ?? 1, unlisted: new Set(calls.values().map(callKey)) };
      this.list = 0;
      this.isInStep = false;
    } else if (message.type === 'call') this.#onCopy(message.call);
    else if (message.type === 'gone') calls.remove(message.id);
    else if (message.type === 'listed') this.#onListed(message.list ?? 1);
    else if (message.type === 'packets')
      for (const [key, client, server] of message.counts)
        Object.assign(calls.activity(key)?.packets ?? {}, { client, server });
  }

  #onCopy(call: Call): void {
    const key = callKey(call);
    const own = this.#calls.get(key);
    this.#coming?.unlisted.delete(key);
    if (own !== undefined && isLater(own, call)) this.sendExtended({ type: 'missed', call: own });
    else this.#calls.copy(call.revision === undefined ? fromVersion1(call) : call);
  }

  /** A call that the list lacks has ended meanwhile, or else the partner took over before it had heard of it. */
  #onListed(list: number): void {
    if (this.#coming?.list !== list) return;
    for (const key of this.#coming.unlisted) {
      const call = this.#calls.get(key);
      if (call === undefined || this.version === 1) this.#calls.remove(key);
      else this.sendExtended({ type: 'missed', call });
    }
    this.#coming = undefined;
    this.list = list;
    this.isInStep = true;
  }

  #onMissed(call: Call): void {
    const key = callKey(call);
    const own = this.#calls.get(key);
    if (own !== undefined && !isLater(call, own)) return;
    if (!this.#calls.arePortsTaken(call) && (own !== undefined || !this.#forgotten.has(key)))
      this.#calls.copy(call);
    else {
      this.#send({ type: 'gone', id: key });
      if (own !== undefined) this.onCall(own);
    }
  }
}

const progress = { open: 0, established: 1, refused: 2, ended: 2 };

/** Whether two are copies of one session, of which the first is the later one. */
function isLater(one: Call, other: Call): boolean {
  const isSame = one.startedAtMs === other.startedAtMs && one.server.elementId === other.server.elementId;
  if (!isSame || other.revision === undefined) return false;
  // Each dispatcher may have counted changes of its own, but a SIP call never goes back.
  const ahead =
    one.kind === undefined && one.request.length > 0 ? progress[one.state] - progress[other.state] : 0;
  return ahead === 0 ? (one.revision ?? 0) > other.revision : ahead > 0;
}
