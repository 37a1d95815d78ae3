import type { Host } from '@rserpool/pool-engine';
import type { Wait } from '@rserpool/pool-engine/internal';
import { streamPatienceMs } from './method-load.ts';
import type { Room, Rooms } from './rooms.ts';

/** A stream keeps its room until its first item: at least so long, or this multiple of its method's usual time. */
const firstItemWait = { leastMs: 1_000, factor: 2 };

/** What an admission needs from its scheduler. */
export interface AdmissionOwner {
  readonly host: Host;
  readonly rooms: Rooms;
  /** Makes sure that rooms expire in time. */
  onExpiry(): void;
}

/** A call that may run. It tells the server's limits what its handler does, until that has ended or has yielded its first item. */
export class Admission {
  readonly #owner: AdmissionOwner;
  readonly #room: Room;
  #wait: Wait | undefined;

  /** @param timeoutMs Infinity if the handler's duration says nothing about load */
  constructor(owner: AdmissionOwner, room: Room, timeoutMs: number) {
    this.#owner = owner;
    this.#room = room;
    this.#wait = room.load.beginWait('handler', { timeoutMs, isAssumed: false }, room.takenAtMs);
  }

  get startedAtMs(): number {
    return this.#room.takenAtMs;
  }

  /** @param hasDeadline the caller's timeout also applies to a stream */
  onStream(hasDeadline: boolean): void {
    const { load, takenAtMs } = this.#room;
    const usualMs = Math.min(streamPatienceMs, firstItemWait.factor * (load.usualMs ?? 0));
    load.hasStreams = true;
    this.#owner.rooms.onStream(this.#room);
    this.keepRoomUntil(takenAtMs + Math.max(firstItemWait.leastMs, usualMs));
    if (hasDeadline) return;
    this.ignoreDuration();
    this.#wait = load.beginWait('handler', { timeoutMs: streamPatienceMs, isAssumed: true }, takenAtMs);
  }

  /** The stream has said that it waits for events, so it may have no first item for long. */
  freeRoom(): void {
    this.#owner.rooms.finish(this.#room, this.#owner.host.nowMs());
  }

  keepRoomUntil(untilMs: number): void {
    this.#owner.rooms.expireAt(this.#room, untilMs);
    this.#owner.onExpiry();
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
    return (hasThrown) => wait?.operation.end(wait, hasThrown, host.nowMs());
  }

  /** @param isCutShort the handler has failed or was cancelled, so it may not have done all its work */
  finish(isCutShort = false, endMs?: number): void {
    const wait = this.#wait;
    if (wait === undefined && this.#room.holder === 'nobody') return;
    const nowMs = endMs ?? this.#owner.host.nowMs();
    this.#wait = undefined;
    wait?.operation.end(wait, isCutShort, nowMs);
    this.#owner.rooms.finish(this.#room, nowMs);
  }
}
