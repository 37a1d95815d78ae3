import type { Host } from '@rserpool/pool-engine';
import { callKey, isLiveCall } from '../sessions/call.ts';
import type { Call } from '../sessions/call.ts';
import type { CallTable } from '../sessions/call-table.ts';
import { inSlices, sliceSize } from '../sessions/slices.ts';
import type { PartnerMessage } from './partner-messages.ts';

/** Between two slices of a list. Audio goes first. */
const slicePauseMs = 8;
/** Calls of a list that may be under way. Changes and heartbeats wait behind them, so a slow standby must not get more. */
const maxUnconfirmed = 1_000;
/** A standby that has not begun with a list after this time has missed it. */
const listedMs = 1_000;
/** Calls whose end is remembered for a standby that is away. It may bring older ones back, which then end by their silence. */
const maxForgotten = 100_000;

/** Keeps the calls equal at both dispatchers. The active one decides, but takes what only the standby knows. */
export class Replication {
  /** Whether the partner's heartbeat has shown that it understands this format. Until then, it gets nothing but heartbeats. */
  isAgreed = false;
  /** Names the list that this one has last sent or got; 0 while it gets one. */
  list = -1;
  /** Whether both had the same list when the partner last spoke. */
  isInStep = false;
  /** How many calls the standby, this one or the other, has got since the latest list began. */
  copied = 0;
  readonly #host: Host;
  readonly #calls: CallTable;
  readonly #send: (message: PartnerMessage) => void;
  readonly #isActive: () => boolean;
  #listedAtMs = -Infinity;
  /** Calls sent since the latest list began, with those that have changed, since the standby counts both. */
  #sent = 0;
  /** The list that is coming. */
  #coming: number | undefined;
  /** Counts those that have begun to come. */
  #lists = 0;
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

  /** Drops the message until the format is agreed. A list follows then. */
  send(message: PartnerMessage): void {
    if (this.isAgreed) this.#send(message);
  }

  onCall(call: Call): void {
    if (!this.#isActive()) return;
    this.#sent++;
    this.send({ type: 'call', call });
  }

  onCallGone(key: string): void {
    if (!this.#isActive()) return;
    this.send({ type: 'gone', id: key });
    this.#forgotten.add(key);
    if (this.#forgotten.size > maxForgotten)
      this.#forgotten.delete(this.#forgotten.values().next().value ?? key);
  }

  /** Sends all calls, as soon as the format is agreed. */
  sendList(): void {
    this.isInStep = false;
    this.#coming = undefined;
    const list = (this.list = 1 + this.#host.randomUint32());
    this.copied = this.#sent = 0;
    if (!this.isAgreed) return;
    const calls = liveFirst(this.#calls);
    const hasRoom = (): boolean => this.#sent - this.copied < maxUnconfirmed;
    let pausedAtMs = this.#host.nowMs();
    const sendSlice = (): void => {
      if (this.list !== list || !this.#isActive()) return;
      if (hasRoom()) this.#listedAtMs = this.#host.nowMs();
      // A busy process has few turns. With one slice in each, its list would take many minutes.
      const slices = Math.max(1, Math.floor((this.#host.nowMs() - pausedAtMs) / slicePauseMs));
      for (let count = 0; count < slices * sliceSize && hasRoom(); count++) {
        const next = calls.next();
        if (next.done === true) {
          this.send({ type: 'listed', list });
          return;
        }
        if (next.value === undefined) continue;
        this.onCall(this.#withTimeLeft(next.value));
      }
      pausedAtMs = this.#host.nowMs();
      this.#host.setTimer(slicePauseMs, sendSlice);
    };
    this.send({ type: 'list', list });
    sendSlice();
  }

  /** For the records of calls that end at the partner. @param isLast before a handover, after which no slice would count */
  sendPackets(isLast = false): void {
    const counts: [string, number, number][] = [];
    const flush = (): void => {
      if (counts.length > 0) this.send({ type: 'packets', counts: counts.splice(0) });
    };
    const add = (call: Call): void => {
      const { client = 0, server = 0 } = this.#calls.activity(callKey(call))?.packets ?? {};
      if (client + server > 0 && counts.push([callKey(call), client, server]) === sliceSize) flush();
    };
    if (isLast) {
      for (const call of this.#calls.walkOf('live')) add(call);
      flush();
    } else inSlices(this.#host, this.#calls.walkOf('live'), add, flush);
  }

  onAlive({ role, list, copied }: PartnerMessage & { type: 'alive' }): void {
    const isNew = !this.isAgreed;
    this.isAgreed = true;
    if (!this.#isActive()) {
      if (role === 'active') this.isInStep = list === this.list;
      return;
    }
    if (list === 0) this.copied = copied;
    const isDue = role === 'standby' && this.#host.nowMs() - this.#listedAtMs > listedMs;
    this.isInStep = role === 'standby' && list === this.list;
    if (isNew || (isDue && !this.isInStep && list !== 0)) this.sendList();
    if (this.isInStep) this.#forgotten.clear();
  }

  onMessage(message: PartnerMessage): void {
    const calls = this.#calls;
    if (this.#isActive()) {
      if (message.type === 'missed') this.#onMissed(message.call); // all else is from before a takeover
    } else if (message.type === 'list') {
      this.#coming = message.list;
      this.#lists++;
      this.copied = 0;
      this.list = 0;
      this.isInStep = false;
    } else if (message.type === 'call') this.#onCopy(message.call);
    else if (message.type === 'gone') calls.remove(message.id);
    else if (message.type === 'listed') this.#onListed(message.list);
    else if (message.type === 'packets')
      for (const [key, client, server] of message.counts)
        Object.assign(calls.activity(key)?.packets ?? {}, { client, server });
  }

  #onCopy(call: Call): void {
    const key = callKey(call);
    const own = this.#calls.get(key);
    if (own !== undefined && isLater(own, call)) this.send({ type: 'missed', call: own });
    else this.#calls.copy(call);
    const activity = this.#calls.activity(key);
    if (activity !== undefined) activity.listed = this.#lists;
    this.copied++;
  }

  /** The copy of a registration has to expire with the original, however late it is made. */
  #withTimeLeft(call: Call): Call {
    if (call.kind !== 'registration') return call;
    return { ...call, keptMs: Math.ceil(this.#calls.leftMs(callKey(call))) };
  }

  /** A call that the list lacks has ended meanwhile, or else the partner took over before it had heard of it. */
  #onListed(list: number): void {
    if (this.#coming !== list) {
      // Lists on two connections have crossed, so the one that seems to be coming may never end. The partner then sends another.
      if (this.list === 0) this.list = -1;
      return;
    }
    const lists = this.#lists;
    const isLatest = (): boolean => this.#coming === list && this.#lists === lists;
    const offer = (call: Call): void => {
      const key = callKey(call);
      if (!isLatest() || this.#calls.activity(key)?.listed === lists) return;
      this.send({ type: 'missed', call: this.#withTimeLeft(call) });
    };
    inSlices(this.#host, this.#calls.walk(), offer, () => {
      if (!isLatest()) return;
      this.#coming = undefined;
      this.list = list;
      this.isInStep = true;
    });
  }

  #onMissed(call: Call): void {
    const key = callKey(call);
    const own = this.#calls.get(key);
    if (own !== undefined && !isLater(call, own)) return;
    if (!this.#calls.arePortsTaken(call) && (own !== undefined || !this.#forgotten.has(key))) {
      this.#calls.copy(call);
      this.#calls.onAdopted?.(call);
    } else {
      this.send({ type: 'gone', id: key });
      if (own !== undefined) this.onCall(own);
    }
  }
}

/** Calls that go on come first, in case that the copy is cut short. Each has a second turn, for which it gives undefined. */
function* liveFirst(calls: CallTable): Generator<Call | undefined> {
  yield* calls.walkOf('live');
  for (const call of calls.walk()) yield isLiveCall(call) ? undefined : call;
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
