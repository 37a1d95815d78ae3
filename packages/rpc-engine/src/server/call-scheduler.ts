import type { Host } from '@rserpool/pool-engine';
import { BusyMap, SharedLimit } from '@rserpool/pool-engine/internal';
import type { BusyValues } from '@rserpool/pool-engine/internal';
import type { InputBudgets } from '../memory-budget.ts';
import { Admission } from './admission/admission.ts';
import type { AdmissionOwner, CallTimes } from './admission/admission.ts';
import { MethodLoad, streamPatienceMs } from './admission/method-load.ts';
import { QueueForecast } from './admission/queue-forecast.ts';
import { Rooms } from './admission/rooms.ts';
import { StallWatch } from './stall-watch.ts';

/** Limits of a server, over all its clients. */
export interface CallLimits {
  /** Calls whose handlers run at the same time. Streams count until their first item. */
  readonly maxConcurrentCalls: number;
  /** Calls that wait for one of these to end. */
  readonly maxQueuedCalls: number;
  readonly maxStreams: number;
  /** Sessions that the server holds. Idle ones make room. */
  readonly maxSessions: number;
  /** Whether methods whose handlers queue until they are late get a concurrency limit. */
  readonly adaptiveConcurrency: boolean;
  /** Heap for inputs, which several servers can share. Default: no limit. */
  readonly budgets?: InputBudgets;
}

export const callLimitDefaults: CallLimits = {
  maxConcurrentCalls: 1_000,
  maxQueuedCalls: 10_000,
  maxStreams: 10_000,
  maxSessions: 10_000,
  adaptiveConcurrency: true,
};

/** Work that is begun before answers get a chance to leave, and cancellations to arrive. A handler may block the event loop. */
const sliceMs = 10;
/** A handler may take this much longer than is usual. */
const durationSpread = 1.3;
/** The share of `maxConcurrentCalls` that runs may hold after their browser client has resent the call elsewhere. */
const supersededShare = 1 / 4;

/** A call that waits for nothing but room. */
export interface ScheduledCall extends CallTimes {
  readonly method: string;
  /** It continues earlier work, or its caller has asked to wait without limit. It is not rejected for a queue that is merely long. */
  readonly isPatient?: boolean;
  /** How long its caller lets the event loop stand. */
  readonly maxBlockMs?: number;
  /** @returns true if it cannot run for a reason of its own; it is then added again later */
  defer?(nowMs: number): boolean;
  start(admission: Admission): void;
  /** It will not run here. */
  shed(): void;
}

/** A session that takes room at a server. */
export interface HeldSession {
  readonly isIdle: boolean;
  readonly hasStreams: boolean;
  /** Sends it to another server as soon as nothing of it runs. @param to the identifier of the server that should get it */
  leave(cutsStreams?: boolean, to?: number): void;
}

/**
 * A server's admission control. It decides which calls run, and spends no time on those whose answer would come too late.
 *
 * A call passes two checks. It waits in the order of arrival until there is room: below `maxConcurrentCalls`, and within what the event
 * loop can finish at once. If that wait would be too long, it is rejected on arrival. Then it is rejected if its handler would queue for
 * too long behind others, as for a database, which the {@link SharedLimit} notices.
 */
export class CallScheduler implements AdmissionOwner {
  readonly host: Host;
  readonly rooms: Rooms;
  readonly limits: CallLimits;
  readonly stalls: StallWatch;
  /** Called in the middle of a change of {@link activeCalls}, so the listener must read that number later. */
  onCallsChange: (() => void) | undefined;
  onSessionsChange: (() => void) | undefined;
  readonly #sessions = new BusyMap<HeldSession, HeldSession>();
  #streams = 0;
  readonly #queue = new BusyMap<ScheduledCall, ScheduledCall>();
  readonly #loads = new Map<string, MethodLoad>();
  /** By the range of their timeouts. */
  readonly #sharedLimits = new Map<number, SharedLimit>();
  /** Since the queue was last empty. */
  #forecast: QueueForecast | undefined;
  #hasQueuedHeavyCall = false;
  #begunMs = 0;
  #isStarting = false;

  constructor(host: Host, limits: Partial<CallLimits> = {}) {
    this.host = host;
    this.rooms = new Rooms(host, () => this.#onFree());
    this.stalls = new StallWatch(host, (nowMs) => this.rooms.loop.onLook(nowMs));
    this.limits = { ...callLimitDefaults, ...limits };
  }

  get runningCalls(): number {
    return this.rooms.taken;
  }

  get queuedCalls(): number {
    return this.#queue.size;
  }

  /** Calls that are running, queued or streaming. */
  get activeCalls(): number {
    return this.rooms.taken - this.rooms.takenByStreams + this.#queue.size + this.#streams;
  }

  /**
   * Whether a browser client may resend a call instead of returning to its run. Nobody tells that run, so it keeps its room for seconds,
   * while the resent call needs room again at each step. Near the limit, calls would queue behind their own superseded runs.
   */
  get hasRoomForResends(): boolean {
    return this.rooms.taken <= supersededShare * this.limits.maxConcurrentCalls;
  }

  /** Oldest first. */
  get sessions(): BusyValues<HeldSession> {
    return this.#sessions;
  }

  addSession(session: HeldSession): void {
    this.#sessions.set(session, session);
    this.onSessionsChange?.();
  }

  removeSession(session: HeldSession): void {
    this.#sessions.delete(session);
    this.onSessionsChange?.();
  }

  /** @returns false if there is no room for it */
  addStream(): boolean {
    if (this.#streams >= this.limits.maxStreams) return false;
    this.#streams++;
    this.onCallsChange?.();
    return true;
  }

  removeStream(): void {
    this.#streams--;
    this.onCallsChange?.();
  }

  /** @returns whether there is room for one more session */
  makeRoom(): boolean {
    const { sessions, limits } = this;
    if (sessions.size < limits.maxSessions) return true;
    for (const session of sessions.values()) {
      if (sessions.size < limits.maxSessions) break;
      if (session.isIdle) session.leave();
    }
    return sessions.size < limits.maxSessions;
  }

  /** Starts or sheds the call, now or later. */
  add(call: ScheduledCall): void {
    this.rooms.expire(this.#hasQueue);
    const { maxConcurrentCalls, maxQueuedCalls } = this.limits;
    if (this.rooms.taken + this.#queue.size >= maxConcurrentCalls + maxQueuedCalls) call.shed();
    else if (this.#isStarting || !this.#skipsQueue(call)) this.#enqueue(call);
    else this.#startNext(call);
  }

  /** Forgets a call that has not started. */
  remove(call: ScheduledCall): void {
    this.#queue.delete(call);
    this.onCallsChange?.();
  }

  /** The caller of a call that has not started has timed out. */
  onTimeoutInQueue(call: ScheduledCall): void {
    if (call.isDeadlineFirm === true || !this.#queue.has(call)) return;
    this.#loadOf(call.method).signalTimeout.onTimeout(this.host.nowMs() - (call.sentAtMs ?? call.readyAtMs));
  }

  /** Whether a call that has waited for earlier ones of its session has less time left than its handler needs. */
  hasMissedItsTurn(call: ScheduledCall): boolean {
    const { method, readyAtMs, sentAtMs = readyAtMs, deadlineMs } = call;
    const allowedMs = deadlineMs - sentAtMs;
    if (readyAtMs - sentAtMs < allowedMs / 2 || readyAtMs >= deadlineMs) return false;
    const { usualMs = 0, hasStreams, hasSteps } = this.#loadOf(method);
    // The default timeout starts again at each step, and does not apply to streams.
    const mayOutlastDeadline = hasStreams || (hasSteps && call.isDeadlineFirm !== true);
    return !mayOutlastDeadline && readyAtMs + durationSpread * usualMs > deadlineMs;
  }

  onExpiry(): void {
    if (this.#queue.size > 0) this.rooms.expire(this.#hasQueue);
  }

  readonly #hasQueue = (): boolean => this.#queue.size > 0;

  get #hasRoom(): boolean {
    const { rooms, limits } = this;
    return rooms.taken < limits.maxConcurrentCalls && !rooms.isLoopFull && this.#begunMs < sliceMs;
  }

  #skipsQueue({ method }: ScheduledCall): boolean {
    const isEmpty = this.#queue.size === 0;
    if (isEmpty && this.#hasRoom) return true;
    const isBehindHeavyCalls = this.rooms.isLoopFull || (!isEmpty && this.#hasQueuedHeavyCall);
    const hasPlace = this.rooms.taken < this.limits.maxConcurrentCalls;
    return isBehindHeavyCalls && hasPlace && this.#loadOf(method).weight === 'light';
  }

  #enqueue(call: ScheduledCall): void {
    const nowMs = this.host.nowMs();
    const load = this.#loadOf(call.method);
    if (this.#queue.size === 0 || this.#forecast === undefined) {
      this.#forecast = new QueueForecast(nowMs);
      this.#hasQueuedHeavyCall = false;
    }
    const spareMs = (call.sentAtMs ?? call.readyAtMs) + patienceOf(call, load) - nowMs - (load.usualMs ?? 0);
    if (!this.#forecast.admits(this.#queue.size, Math.max(0, spareMs))) {
      call.shed();
      return;
    }
    this.#hasQueuedHeavyCall ||= load.weight === 'heavy';
    this.#queue.set(call, call);
    this.onCallsChange?.();
    this.#startNext();
  }

  #onFree(): void {
    this.onCallsChange?.();
    if (this.#queue.size > 0) this.#startNext();
  }

  /** @param first has room, and has skipped the empty queue, as most calls do */
  #startNext(first?: ScheduledCall): void {
    if (this.#isStarting) return; // a call has ended as soon as it was started
    this.#isStarting = true;
    if (first !== undefined) this.#giveTurn(first, this.host.nowMs());
    while (this.#queue.size > 0 && this.#hasRoom) this.#startQueued();
    this.#isStarting = false;
  }

  /** Calls that are added meanwhile may stay in the queue. */
  #startQueued(): void {
    for (const call of this.#queue.values()) {
      if (!this.#hasRoom) return;
      this.#queue.delete(call);
      const nowMs = this.host.nowMs();
      if (this.#giveTurn(call, nowMs)) this.#forecast?.onStart(nowMs);
    }
  }

  /** @returns whether the call has started */
  #giveTurn(call: ScheduledCall, nowMs: number): boolean {
    this.onCallsChange?.();
    if (call.defer?.(nowMs) === true) return false;
    const load = this.#loadOf(call.method);
    const isAdmitted =
      !this.#isTooLate(call, load.usualMs ?? sliceMs, nowMs) &&
      (call.isPatient === true || load.admits(declaredPatienceOf(call, load), nowMs));
    if (isAdmitted) this.#start(call, load, nowMs);
    else call.shed();
    return isAdmitted;
  }

  /** A call that has hardly waited gets its chance however slow its method is. A tenth of its time is kept for the way back. */
  #isTooLate({ readyAtMs, deadlineMs }: ScheduledCall, usualMs: number, nowMs: number): boolean {
    const marginMs = (deadlineMs - readyAtMs) / 10;
    const hasWaited = nowMs - readyAtMs > Math.max(marginMs, 5 * sliceMs);
    return nowMs >= deadlineMs || (hasWaited && nowMs + usualMs + marginMs > deadlineMs);
  }

  #start(call: ScheduledCall, load: MethodLoad, nowMs: number): void {
    const hadTime = this.#begunMs < sliceMs;
    this.#begunMs += load.blockingMs ?? sliceMs;
    if (hadTime && this.#begunMs >= sliceMs)
      this.host.setTimer(0, () => {
        this.#begunMs = 0;
        this.#startNext();
      });
    const room = this.rooms.take(
      load,
      Math.min(call.maxBlockMs ?? Infinity, patienceOf(call, load) / 3),
      nowMs,
    );
    call.start(new Admission(this, room, call));
    this.rooms.onStarted(room);
  }

  #loadOf(method: string): MethodLoad {
    let load = this.#loads.get(method);
    if (load !== undefined) return load;
    load = new MethodLoad(this.limits.adaptiveConcurrency ? (range) => this.#limitOf(range) : undefined);
    this.#loads.set(method, load);
    return load;
  }

  #limitOf(range: number): SharedLimit {
    const limit = this.#sharedLimits.get(range) ?? new SharedLimit();
    this.#sharedLimits.set(range, limit);
    return limit;
  }
}

/** How long a call may take, or a stream until its first item, before it is better rejected. */
function patienceOf(call: ScheduledCall, load: MethodLoad): number {
  if (call.isPatient === true) return Infinity;
  const learnedMs = call.isDeadlineFirm === true ? Infinity : load.signalTimeout.timeoutMs;
  return Math.min(declaredPatienceOf(call, load), learnedMs);
}

function declaredPatienceOf(call: ScheduledCall, load: MethodLoad): number {
  const { readyAtMs, sentAtMs = readyAtMs, deadlineMs } = call;
  return deadlineMs === Infinity && load.hasStreams ? streamPatienceMs : deadlineMs - sentAtMs;
}
