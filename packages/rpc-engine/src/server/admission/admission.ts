import type { Host } from '@rserpool/pool-engine';
import type { Wait } from '@rserpool/pool-engine/internal';
import { firstItemWaitMs } from './first-items.ts';
import { streamPatienceMs } from './method-load.ts';
import type { Room, Rooms } from './rooms.ts';

/** What an admission needs from its scheduler. */
export interface AdmissionOwner {
  readonly host: Host;
  readonly rooms: Rooms;
  /** Makes sure that rooms expire in time. */
  onExpiry(): void;
}

export interface CallTimes {
  /** When its caller sent it, if it has then waited for earlier calls of its session. */
  readonly sentAtMs?: number;
  /** Since when it could have run. */
  readonly readyAtMs: number;
  readonly deadlineMs: number;
  /** The application has given this call a timeout of its own. */
  readonly isDeadlineFirm?: boolean;
}

/** A call that may run. It tells the server's limits what its handler does, until that has ended or has yielded its first item. */
export class Admission {
  readonly #owner: AdmissionOwner;
  readonly #room: Room;
  readonly #sentAtMs: number;
  readonly #isDeadlineFirm: boolean;
  #wait: Wait | undefined;
  #steps = 0;
  #hasYielded = false;
  #hasTimedOut = false;

  constructor(owner: AdmissionOwner, room: Room, times: CallTimes) {
    const { readyAtMs, sentAtMs = readyAtMs, deadlineMs, isDeadlineFirm } = times;
    this.#owner = owner;
    this.#room = room;
    this.#sentAtMs = sentAtMs;
    this.#isDeadlineFirm = isDeadlineFirm === true;
    const patience = { timeoutMs: deadlineMs - sentAtMs, isAssumed: false };
    this.#wait = room.load.beginWait('handler', patience, room.takenAtMs);
  }

  get startedAtMs(): number {
    return this.#room.takenAtMs;
  }

  onStream(): void {
    const { load, takenAtMs } = this.#room;
    load.hasStreams = true;
    this.#owner.rooms.onStream(this.#room);
    if (load.firstItems.arePrompt) this.keepRoomUntil(takenAtMs + firstItemWaitMs);
    else this.freeRoom();
    if (this.#isDeadlineFirm) return;
    this.ignoreDuration();
    this.#wait = load.beginWait('handler', { timeoutMs: streamPatienceMs, isAssumed: true }, takenAtMs);
  }

  onItem(): void {
    if (this.#hasYielded) return;
    this.#hasYielded = true;
    const nowMs = this.#owner.host.nowMs();
    this.#room.load.firstItems.onFirstItem(nowMs - this.startedAtMs);
    this.finish(false, nowMs);
  }

  /** The stream may have no first item for long. */
  freeRoom(): void {
    this.#owner.rooms.finish(this.#room, this.#owner.host.nowMs());
  }

  keepRoomUntil(untilMs: number): void {
    this.#owner.rooms.expireAt(this.#room, untilMs);
    this.#owner.onExpiry();
  }

  onCallerTimeout(): void {
    const isWaiting = this.#wait !== undefined || this.#steps > 0;
    this.#hasTimedOut = true;
    if (!isWaiting || this.#isDeadlineFirm) return;
    this.#room.load.signalTimeout.onTimeout(this.#owner.host.nowMs() - this.#sentAtMs);
  }

  ignoreDuration(): void {
    this.#wait?.operation.forget(this.#wait);
    this.#wait = undefined;
  }

  /** @param timeoutMs undefined for a step of a stream that has no timeout at all @returns to be called when the step's function has ended */
  onStep(timeoutMs: number | undefined): (hasThrown: boolean) => void {
    const { host } = this.#owner;
    const patience = { timeoutMs: timeoutMs ?? streamPatienceMs, isAssumed: timeoutMs === undefined };
    const wait = this.#room.load.beginWait('step', patience, host.nowMs());
    const { load } = this.#room;
    load.hasSteps = true;
    this.#steps++;
    return (hasThrown) =>
      this.#end(wait, load.signalTimeout.timeoutMs / load.stepsPerCall, hasThrown, host.nowMs());
  }

  /** @param isCutShort the handler has failed or was cancelled, so it may not have done all its work */
  finish(isCutShort = false, endMs?: number): void {
    const wait = this.#wait;
    if (wait === undefined && this.#room.holder === 'nobody') return;
    const nowMs = endMs ?? this.#owner.host.nowMs();
    this.#wait = undefined;
    const { signalTimeout } = this.#room.load;
    const isAnswered = !this.#hasTimedOut && !isCutShort;
    if (isAnswered && !this.#isDeadlineFirm) signalTimeout.onAnswer(nowMs - this.#sentAtMs);
    if (isAnswered) this.#room.load.stepsPerCall = Math.max(1, this.#steps);
    this.#end(wait, signalTimeout.timeoutMs, isCutShort, nowMs);
    this.#owner.rooms.finish(this.#room, nowMs);
  }

  #end(wait: Wait | undefined, signalTimeoutMs: number, isCutShort: boolean, nowMs: number): void {
    wait?.operation.end(wait, isCutShort, nowMs, this.#isDeadlineFirm ? Infinity : signalTimeoutMs);
  }
}
