import type { Host, Timer } from '@rserpool/pool-engine';
import { BusyMap } from '@rserpool/pool-engine/internal';
import { LoopMeter } from './loop-meter.ts';
import type { LoopReading } from './loop-meter.ts';
import type { MethodLoad } from './method-load.ts';

const expiryCheckMs = 100;
/** How long the handlers that are running may keep the event loop busy if they all continue at once, unless their callers need less. */
const maxBlockMs = 1_000;

/** What a handler holds while it runs. */
export interface Room {
  readonly load: MethodLoad;
  readonly takenAtMs: number;
  /** Handlers of the same method at that time, with this one. */
  readonly running: number;
  readonly loopAtStart: LoopReading | undefined;
  /** `stream`: its call also counts among the open streams. */
  holder: 'call' | 'stream' | 'nobody';
  expiresAtMs: number;
}

/** The handlers that run at a server, and how much work they still have for its event loop. */
export class Rooms {
  /** Rooms that are taken, and those of them that streams hold. */
  taken = 0;
  takenByStreams = 0;
  readonly loop: LoopMeter;
  readonly #host: Host;
  readonly #onFree: () => void;
  /** A handler that hangs, and a stream that has nothing to say, must not take room for ever. */
  readonly #expiring = new BusyMap<Room, Room>();
  /** Runs only while calls wait, so that it keeps no process alive. */
  #expiryTimer: Timer | undefined;
  /** At 1, the handlers would block the event loop for as long as they may. */
  #loopShare = 0;

  constructor(host: Host, onFree: () => void) {
    this.#host = host;
    this.#onFree = onFree;
    this.loop = new LoopMeter(host);
  }

  get isLoopFull(): boolean {
    return this.#loopShare >= 1;
  }

  /** @param blockMs how long the caller lets the event loop stand */
  take(load: MethodLoad, blockMs: number, nowMs: number): Room {
    this.taken++;
    this.#count(load, 1, load.loopCost.shareOf(Math.min(maxBlockMs, blockMs)));
    return {
      load,
      takenAtMs: nowMs,
      running: load.running,
      loopAtStart: this.loop.read(nowMs),
      holder: 'call',
      expiresAtMs: Infinity,
    };
  }

  /** The handler has come to its first wait, or to its end. */
  onStarted({ load, takenAtMs, loopAtStart }: Room): void {
    if (loopAtStart === undefined || !load.loopCost.timesStart()) return;
    const costMs = this.#host.nowMs() - takenAtMs;
    this.loop.onStarted(costMs);
    load.loopCost.onStarted(costMs);
  }

  onStream(room: Room): void {
    if (room.holder !== 'call') return;
    room.holder = 'stream';
    this.takenByStreams++;
  }

  /** The handler has ended, or has yielded its first item. */
  finish(room: Room, nowMs: number): void {
    if (room.holder === 'nobody') return;
    const { load, loopAtStart } = room;
    const tookMs = nowMs - room.takenAtMs;
    const loopAtEnd = this.loop.read(nowMs);
    if (loopAtStart !== undefined && loopAtEnd !== undefined) {
      const idleMs = loopAtEnd.idleMs - loopAtStart.idleMs;
      load.loopCost.onEnd(this.loop.charge(loopAtStart, loopAtEnd), tookMs, idleMs, nowMs);
    }
    load.onHandlerEnd(tookMs, room.running);
    this.free(room);
  }

  free(room: Room): void {
    if (room.holder === 'nobody') return;
    if (room.holder === 'stream') this.takenByStreams--;
    room.holder = 'nobody';
    if (room.expiresAtMs < Infinity) this.#expiring.delete(room);
    this.taken--;
    this.#count(room.load, -1, room.load.loopShare);
    this.#onFree();
  }

  expireAt(room: Room, untilMs: number): void {
    if (room.holder === 'nobody' || untilMs >= room.expiresAtMs) return;
    room.expiresAtMs = untilMs;
    this.#expiring.set(room, room);
  }

  /** Frees the rooms whose time is over, and again later for as long as calls wait. */
  expire(areCallsWaiting: () => boolean): void {
    if (this.#expiring.size === 0 || this.#expiryTimer !== undefined) return;
    this.#expiryTimer = this.#host.setTimer(expiryCheckMs, () => {
      this.#expiryTimer = undefined;
      if (areCallsWaiting()) this.expire(areCallsWaiting);
    });
    const nowMs = this.#host.nowMs();
    for (const room of this.#expiring.values()) {
      if (room.expiresAtMs > nowMs) continue;
      if (room.holder === 'stream') room.load.firstItems.onRoomExpired();
      this.free(room);
    }
  }

  /** All handlers of a method count with its latest cost. */
  #count(load: MethodLoad, change: 1 | -1, loopShare: number): void {
    this.#loopShare -= load.running * load.loopShare;
    load.running += change;
    load.loopShare = loopShare;
    this.#loopShare = this.taken === 0 ? 0 : this.#loopShare + load.running * loopShare;
  }
}
