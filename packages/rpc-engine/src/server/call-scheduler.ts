import type { Host, Timer } from '@rserpool/pool-engine';
import { BusyMap } from '@rserpool/pool-engine/internal';
import type { BusyValues } from '@rserpool/pool-engine/internal';
import type { InputBudgets } from '../memory-budget.ts';
import { MethodLoad } from './method-load.ts';
import { StallWatch } from './stall-watch.ts';

/** Limits of a server, over all its clients. */
export interface CallLimits {
  /** Calls whose handlers run at the same time. Streams count only until they begin. */
  readonly maxConcurrentCalls: number;
  /** Calls that wait for one of these to end. */
  readonly maxQueuedCalls: number;
  readonly maxStreams: number;
  /** Sessions that the server holds. Idle ones make room. */
  readonly maxSessions: number;
  /** Whether a method whose handlers queue until they are late gets a concurrency limit of its own. */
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
const orphanCheckMs = 100;
/** The share of `maxConcurrentCalls` that runs may hold after their browser client has resent the call elsewhere. */
const supersededShare = 1 / 4;

/** What a handler holds while it runs. */
export interface Room {
  readonly load: MethodLoad;
  readonly takenAtMs: number;
  /** Handlers of the same method at that time, with this one. */
  readonly running: number;
}

/** A call that waits for nothing but room. */
export interface ScheduledCall {
  readonly method: string;
  /** Since when it could have run. */
  readonly readyAtMs: number;
  readonly deadlineMs: number;
  /** @returns true if it cannot run for a reason of its own; it is then added again later */
  defer?(nowMs: number): boolean;
  start(room: Room): void;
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

/** Decides which calls of a server run, in the order of their arrival. It spends no time on those whose answer would come too late. */
export class CallScheduler {
  readonly limits: CallLimits;
  readonly stalls: StallWatch;
  /** Called in the middle of a change of {@link activeCalls}, so the listener must read that number later. */
  onCallsChange: (() => void) | undefined;
  onSessionsChange: (() => void) | undefined;
  readonly #host: Host;
  readonly #sessions = new BusyMap<HeldSession, HeldSession>();
  #streams = 0;
  readonly #queue = new BusyMap<ScheduledCall, ScheduledCall>();
  readonly #loads = new Map<string, MethodLoad>();
  /** Handlers that run although their call is over, and until when each counts in `#running`. One that hangs must not take room for ever. */
  readonly #orphans = new Map<Room, number>();
  /** Runs only while calls wait, so that it keeps no process alive. */
  #orphanTimer: Timer | undefined;
  #running = 0;
  #begunMs = 0;
  #isStarting = false;

  constructor(host: Host, limits: Partial<CallLimits> = {}) {
    this.#host = host;
    this.stalls = new StallWatch(host);
    this.limits = { ...callLimitDefaults, ...limits };
  }

  get runningCalls(): number {
    return this.#running;
  }

  get queuedCalls(): number {
    return this.#queue.size;
  }

  /** Calls that are running, queued or streaming. */
  get activeCalls(): number {
    return this.#running + this.#queue.size + this.#streams;
  }

  /**
   * Whether a browser client may resend a call instead of returning to its run. Nobody tells that run, so it keeps its room for seconds,
   * while the resent call needs room again at each step. Near the limit, calls would queue behind their own superseded runs.
   */
  get hasRoomForResends(): boolean {
    return this.#running <= supersededShare * this.limits.maxConcurrentCalls;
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
    if (this.#orphans.size > 0) this.#expireOrphans();
    const { maxConcurrentCalls, maxQueuedCalls } = this.limits;
    if (this.#running + this.#queue.size >= maxConcurrentCalls + maxQueuedCalls) call.shed();
    else if (this.#queue.size === 0 && this.#hasRoom && !this.#isStarting) this.#startNext(call);
    else {
      this.#queue.set(call, call);
      this.onCallsChange?.();
      this.#startNext();
    }
  }

  /** Forgets a call that has not started. */
  remove(call: ScheduledCall): void {
    this.#queue.delete(call);
    this.onCallsChange?.();
  }

  /** A handler needs its room no longer. @param allowedMs how long its caller was willing to wait */
  finish(room: Room, allowedMs: number, nowMs = this.#host.nowMs(), isCutShort = false): void {
    room.load.onHandlerEnd(
      { runningAtStart: room.running, tookMs: nowMs - room.takenAtMs, allowedMs, isCutShort },
      nowMs,
    );
    this.#free(room);
  }

  addOrphan(room: Room, untilMs: number): void {
    this.#orphans.set(room, untilMs);
    if (this.#queue.size > 0) this.#expireOrphans();
  }

  onOrphanEnd(room: Room, allowedMs: number): void {
    if (this.#orphans.delete(room)) this.finish(room, allowedMs);
  }

  #free({ load }: Room): void {
    load.running--;
    this.#running--;
    this.onCallsChange?.();
    if (this.#queue.size > 0) this.#startNext();
  }

  #expireOrphans(): void {
    if (this.#orphanTimer !== undefined) return;
    this.#orphanTimer = this.#host.setTimer(orphanCheckMs, () => {
      this.#orphanTimer = undefined;
      if (this.#queue.size > 0 && this.#orphans.size > 0) this.#expireOrphans();
    });
    const nowMs = this.#host.nowMs();
    for (const [room, untilMs] of this.#orphans)
      if (untilMs <= nowMs && this.#orphans.delete(room)) this.#free(room);
  }

  get #hasRoom(): boolean {
    return this.#running < this.limits.maxConcurrentCalls && this.#begunMs < sliceMs;
  }

  /** @param first has room, and has skipped the empty queue, as most calls do */
  #startNext(first?: ScheduledCall): void {
    if (this.#isStarting) return; // a call has ended as soon as it was started
    this.#isStarting = true;
    if (first !== undefined) this.#giveTurn(first);
    while (this.#queue.size > 0 && this.#hasRoom) this.#startQueued();
    this.#isStarting = false;
  }

  /** Calls that are added meanwhile may stay in the queue. */
  #startQueued(): void {
    for (const call of this.#queue.values()) {
      if (!this.#hasRoom) return;
      this.#queue.delete(call);
      this.#giveTurn(call);
    }
  }

  #giveTurn(call: ScheduledCall): void {
    this.onCallsChange?.();
    const nowMs = this.#host.nowMs();
    if (call.defer?.(nowMs) === true) return;
    let load = this.#loads.get(call.method);
    if (load === undefined)
      this.#loads.set(call.method, (load = new MethodLoad(this.limits.adaptiveConcurrency)));
    const { usualMs = sliceMs } = load;
    if (this.#isTooLate(call, usualMs, nowMs) || !load.admits(call.deadlineMs - call.readyAtMs, nowMs))
      call.shed();
    else this.#start(call, { load, takenAtMs: nowMs, running: ++load.running });
  }

  /** A call that has hardly waited gets its chance however slow its method is. A tenth of its time is kept for the way back. */
  #isTooLate({ readyAtMs, deadlineMs }: ScheduledCall, usualMs: number, nowMs: number): boolean {
    const marginMs = (deadlineMs - readyAtMs) / 10;
    const hasWaited = nowMs - readyAtMs > Math.max(marginMs, 5 * sliceMs);
    return nowMs >= deadlineMs || (hasWaited && nowMs + usualMs + marginMs > deadlineMs);
  }

  #start(call: ScheduledCall, room: Room): void {
    this.#running++;
    this.#begunMs += room.load.blockingMs ?? sliceMs;
    if (this.#begunMs >= sliceMs)
      this.#host.setTimer(0, () => {
        this.#begunMs = 0;
        this.#startNext();
      });
    call.start(room);
  }
}
