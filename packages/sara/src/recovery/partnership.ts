import type { Host } from '@rserpool/core';
import type { Call } from '../sessions/call.ts';

/** What one dispatcher tells the other. */
export type PartnerMessage =
  /** Sent all the time. The highest epoch is that of the latest takeover. */
  | { readonly type: 'alive'; readonly id: number; readonly role: Role; readonly epoch: number }
  /** All calls follow, then 'listed'. */
  | { readonly type: 'list' }
  | { readonly type: 'call'; readonly call: Call }
  | { readonly type: 'gone'; readonly id: string }
  | { readonly type: 'listed' };

export type Role = 'starting' | 'standby' | 'active';

export interface PartnershipOptions {
  /** Of two that start together, the lower one becomes active. */
  readonly id: number;
  /** Take over after this long without a word from the active dispatcher. Default 300. */
  readonly takeoverMs?: number;
  /** Wait this long for another dispatcher at the start. Default 1,000. */
  readonly startMs?: number;
}

export interface PartnershipEvents {
  /** This dispatcher has to serve from now on. */
  onActive(reason: string): void;
  /** Another one serves. This one has to stop at once. */
  onStandby(reason: string): void;
  /** Sends a message if there is a connection, which may be a new one since `onConnected`. */
  send(message: PartnerMessage): void;
}

/** The calls, as the partnership keeps them equal on both sides. */
export interface ReplicatedCalls {
  values(): Iterable<Call>;
  put(call: Call): void;
  remove(id: string): void;
}

const aliveIntervalMs = 50;
/** A dispatcher that hears nobody for this long is cut off itself. */
const cutOffMs = 500;
/** If a server answers this long after the partner's last word, only the partner is silent. */
const provenMs = 100;
/** A dispatcher that was stopped first reads for this long what has arrived meanwhile, before it takes over. */
const wakeMs = 150;
/** A partner that is silent for this long is not only busy, if others answer. */
const deadMs = 10_000;

/**
 * Two dispatchers: one serves, the other has a copy of its calls and takes over when it dies or hangs.
 *
 * Whoever was stopped for a while may neither serve, since the other one does by now, nor take over, since the silence was its own. So each watches
 * its own clock. The same is true for one whose network cable was pulled, so each listens to the servers too.
 */
export class Partnership {
  readonly #host: Host;
  readonly #options: Required<PartnershipOptions>;
  readonly #events: PartnershipEvents;
  readonly #calls: ReplicatedCalls;
  #role: Role = 'starting';
  #epoch = 0;
  /** When this process last looked at the clock. */
  #awakeAtMs: number;
  /** When it last woke after a stop during which the partner may have taken over. */
  #wokeAtMs = -Infinity;
  /** When another dispatcher last said that it serves, as far as this process was awake to hear it. */
  #heardAtMs: number;
  /** When this one last said that it lives. */
  #spokeAtMs = -Infinity;
  /** When the partner last said anything. */
  #toldAtMs = -Infinity;
  /** When a server last answered; undefined if none ever did. */
  #answeredAtMs: number | undefined;
  #servesSinceMs = 0;
  /** Its network worked when it began to serve. One that started without a network must not replace one that had calls meanwhile. */
  #isProven = false;
  #hasPartner = false;
  #isStopped = false;
  /** Calls of which a new list has not spoken yet. */
  #unlisted: Set<string> | undefined;

  constructor(host: Host, options: PartnershipOptions, calls: ReplicatedCalls, events: PartnershipEvents) {
    this.#host = host;
    this.#options = { takeoverMs: 300, startMs: 1_000, ...options };
    this.#events = events;
    this.#calls = calls;
    this.#awakeAtMs = this.#heardAtMs = host.nowMs();
    host.setTimer(0, () => this.#beat());
  }

  get role(): Role {
    return this.#role;
  }

  /** It takes no further part. */
  stop(): void {
    this.#isStopped = true;
  }

  /** There is a new connection to the partner. */
  onConnected(): void {
    this.#checkSleep();
    this.#tell();
    if (this.#role !== 'active') return;
    this.#events.send({ type: 'list' });
    for (const call of this.#calls.values()) this.#events.send({ type: 'call', call });
    this.#events.send({ type: 'listed' });
  }

  /** A server has answered this dispatcher, so its network works. */
  onAnswer(): void {
    const nowMs = (this.#answeredAtMs = this.#host.nowMs());
    if (this.#role !== 'active' || this.#isProven || nowMs - this.#servesSinceMs >= this.#options.startMs)
      return;
    this.#isProven = true;
    this.#epoch++;
  }

  /** The partner's connection has ended. */
  onPartnerGone(): void {
    if (this.#isStopped) return;
    this.#checkSleep();
    const { takeoverMs } = this.#options;
    const nowMs = this.#host.nowMs();
    if (nowMs - this.#wokeAtMs < takeoverMs) {
      // The partner has given up a process that was stopped, and has served since. So this one begins anew, and does not take over with old calls.
      this.#heardAtMs = nowMs;
      if (this.#role === 'standby') this.#role = 'starting';
    } else if (nowMs - this.#toldAtMs < takeoverMs) {
      // Its process is dead. If we heard nothing from it before, that may not be so: connections also end because of silence.
      this.#hasPartner = false;
      if (this.#role === 'standby') this.#serve('the other dispatcher has died');
    }
  }

  /** A call has changed here. */
  onCall(call: Call): void {
    if (this.#role === 'active') this.#events.send({ type: 'call', call });
  }

  onCallGone(id: string): void {
    if (this.#role === 'active') this.#events.send({ type: 'gone', id });
  }

  onMessage(message: PartnerMessage): void {
    this.#checkSleep();
    this.#hasPartner = true;
    this.#toldAtMs = this.#host.nowMs();
    if (message.type === 'alive') this.#onAlive(message);
    else if (this.#role === 'active')
      return; // from before a takeover
    else if (message.type === 'list') this.#unlisted = new Set([...this.#calls.values()].map(({ id }) => id));
    else if (message.type === 'call') {
      this.#unlisted?.delete(message.call.id);
      this.#calls.put(message.call);
    } else if (message.type === 'gone') this.#calls.remove(message.id);
    else {
      for (const id of this.#unlisted ?? []) this.#calls.remove(id);
      this.#unlisted = undefined;
    }
  }

  /**
   * Call this before anything is sent to clients or servers.
   * @returns whether this dispatcher serves
   */
  isActive(): boolean {
    this.#checkSleep();
    if (this.#role !== 'active' || this.#isStopped) return false;
    // When there is much to do, timers come late.
    if (this.#host.nowMs() - this.#spokeAtMs >= aliveIntervalMs) this.#tell();
    return true;
  }

  #onAlive({ id, role, epoch }: PartnerMessage & { type: 'alive' }): void {
    const isFirst = id > this.#options.id;
    if (role === 'active') {
      this.#heardAtMs = this.#host.nowMs();
      if (this.#role === 'active' && (epoch < this.#epoch || (epoch === this.#epoch && isFirst))) return; // it will follow
      this.#epoch = epoch;
      if (this.#role !== 'standby') this.#follow('another dispatcher serves');
    } else if (epoch > this.#epoch)
      this.#heardAtMs = this.#host.nowMs(); // it has served later than this one, so it knows the calls, and takes over
    else if (role === 'starting' && this.#role === 'starting' && (epoch < this.#epoch || isFirst))
      this.#serve('no other dispatcher serves');
  }

  /** Tells the partner that this one lives, and looks whether the partner does. */
  #beat(): void {
    if (this.#isStopped) return;
    this.#checkSleep();
    this.#checkNetwork();
    const silenceMs = this.#host.nowMs() - this.#heardAtMs;
    const isProven = this.#answeredAtMs === undefined || this.#answeredAtMs > this.#heardAtMs + provenMs;
    if (this.#role === 'starting' && silenceMs >= this.#options.startMs)
      this.#serve('there is no other dispatcher');
    else if (this.#role === 'standby' && silenceMs >= this.#options.takeoverMs && isProven)
      this.#serve('the other dispatcher does not answer');
    this.#tell();
    this.#host.setTimer(aliveIntervalMs, () => this.#beat());
  }

  #tell(): void {
    this.#spokeAtMs = this.#host.nowMs();
    this.#events.send({ type: 'alive', id: this.#options.id, role: this.#role, epoch: this.#epoch });
  }

  #checkSleep(): void {
    const nowMs = this.#host.nowMs();
    const sleptMs = nowMs - this.#awakeAtMs - aliveIntervalMs;
    this.#awakeAtMs = nowMs;
    if (sleptMs < aliveIntervalMs) return;
    if (sleptMs >= this.#options.takeoverMs - aliveIntervalMs) this.#wokeAtMs = nowMs;
    // Its own sleep is no silence of the partner, whose messages it may read in a moment.
    const limitMs = this.#role === 'starting' ? this.#options.startMs : this.#options.takeoverMs;
    this.#heardAtMs = Math.max(this.#heardAtMs + sleptMs, nowMs - limitMs + wakeMs);
    if (this.#answeredAtMs !== undefined) this.#answeredAtMs = nowMs;
    // What counts is how long the partner has heard nothing.
    if (this.#role === 'active' && this.#hasPartner && nowMs - this.#spokeAtMs >= this.#options.takeoverMs)
      this.#follow(`this process was stopped for ${Math.round(sleptMs)} ms`);
  }

  /** One that is cut off begins anew when it hears somebody again: the other one serves by now, or has served all the time. */
  #checkNetwork(): void {
    const nowMs = this.#host.nowMs();
    const silenceMs = nowMs - this.#toldAtMs;
    if (this.#answeredAtMs === undefined || nowMs - this.#answeredAtMs < cutOffMs) {
      if (silenceMs >= deadMs) this.#hasPartner = false;
      return;
    }
    if (silenceMs < cutOffMs || (this.#role === 'active' && !this.#hasPartner)) return;
    const wasActive = this.#role === 'active';
    this.#role = 'starting';
    this.#heardAtMs = nowMs;
    if (wasActive) this.#events.onStandby('neither a server nor the other dispatcher answers');
  }

  #serve(reason: string): void {
    this.#role = 'active';
    this.#epoch++;
    this.#servesSinceMs = this.#host.nowMs();
    this.#isProven = false;
    this.#unlisted = undefined;
    this.#events.onActive(reason);
    this.onConnected();
  }

  #follow(reason: string): void {
    const wasActive = this.#role === 'active';
    this.#role = 'standby';
    this.#heardAtMs = this.#host.nowMs();
    if (wasActive) this.#events.onStandby(reason);
  }
}
