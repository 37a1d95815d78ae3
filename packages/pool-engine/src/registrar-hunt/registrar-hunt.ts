import type { AsapMessage, MessageTransport, ServerAnnounce } from '@rserpool/wire';
import { denialIn, scopeConflict } from '../access/denial.ts';
import type { Channel, ChannelHandler, DownReason } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import { sameEndpoint, shareAddress, transportKey } from '../port/addresses.ts';
import { backOffMs, withJitterMs } from '../timer/back-off.ts';
import { HeadStart } from './head-start.ts';
import { KnownRegistrars } from './known-registrars.ts';
import { NearestRegistrar } from './nearest-registrar.ts';
import { DoubtfulRegistrars } from './doubtful-registrars.ts';
import { registrarHuntDefaults, retryPausesMs, timeoutsMs } from './registrar-hunt-options.ts';
import type {
  RegistrarHuntEvents,
  RegistrarHuntOptions,
  RegistrarUserHost,
} from './registrar-hunt-options.ts';

/** Registrars that a client tries to connect to at the same time (RFC 5352 section 3.6, SH1). */
const maxHuntAttempts = 3;

/** However short the pauses are, an attempt has this long before it gives way to another. */
const shortestPassMs = 100;

/** A process that no registrar serves goes from one to the next for as long as that lasts. Only its first moves are news. */
const maxLoggedMoves = 3;

type RegistrarChannel = Channel<AsapMessage>;

/**
 * Finds a home registrar, and a new one whenever it is lost (RFC 5352 section 3.6). It hunts in rounds and tries up to
 * three registrars at a time, starting with those that have waited longest. When one fails, the next takes its place.
 * The first one that connects becomes the home registrar, and the other attempts are dropped.
 *
 * A silent host keeps a round going for ten seconds or more, and another registrar may return meanwhile. So a long
 * round consists of passes, each of which looks up the names and tries every registrar again.
 */
export class RegistrarHunt {
  readonly #host: RegistrarUserHost;
  readonly #options: Required<RegistrarHuntOptions>;
  readonly #events: RegistrarHuntEvents;
  readonly #known: KnownRegistrars;
  readonly #doubtful: DoubtfulRegistrars;
  readonly #headStart: HeadStart;
  readonly #nearest: NearestRegistrar | undefined;
  /** Channels that are being opened, with the key of their transport. */
  readonly #attempts = new Map<RegistrarChannel, string>();
  /** Channels that registrars opened, the oldest first. */
  readonly #accepted = new Set<RegistrarChannel>();
  readonly #triedThisPass = new Set<string>();
  /** When registrars were last tried or lost, since the last home registrar was found. */
  readonly #triedAtMs = new Map<string, number>();
  /** Home registrars that did not serve us, one after the other. The next round leaves them out. */
  readonly #didNotServe = new Set<string>();
  /** 'waiting' for the next round, or until a registrar becomes known; 'round' during one. */
  #phase: 'stopped' | 'settled' | 'waiting' | 'round' = 'stopped';
  #timer: Timer | undefined;
  /** Starts the next pass of a long round. */
  #passTimer: Timer | undefined;
  /** Looks up the names when an omitted registrar is forgotten, because their last answer may still have its address. */
  #lookupTimer: Timer | undefined;
  #passBeganAtMs = 0;
  /** A pass began while a name server was silent, so the names are looked up again as soon as that lookup ends. */
  #isLookupDue = false;
  /** Expiries of T5-Serverhunt since the last home registrar was found. */
  #timedOutRounds = 0;
  /** Consecutive failures: rounds without success, and registrars that were lost before they answered. */
  #failures = 0;
  /** Home registrars that were replaced since one last served a request. */
  #movesUnserved = 0;
  #home: RegistrarChannel | undefined;
  /** Undefined if the registrar connected to us: it does not listen on the port that it came from. */
  #homeKey: string | undefined;
  #homeSinceMs = 0;
  /**
   * Set while the home registrar is one that connected to us. It may be anybody, so it stays only until we have reached
   * a registrar ourselves. If a known registrar has its address, we try that one first. `doubtful`: that failed, or
   * there is none.
   */
  #incomingHome: 'unchecked' | 'doubtful' | undefined;

  constructor(host: RegistrarUserHost, options: RegistrarHuntOptions, events: RegistrarHuntEvents) {
    this.#host = host;
    this.#options = Object.assign({ scope: undefined }, registrarHuntDefaults, options); // V8 takes ten times as long for two spreads
    this.#events = events;
    this.#known = new KnownRegistrars(host, this.#options);
    this.#doubtful = new DoubtfulRegistrars(host, this.#known, this.#options.listedLifeMs);
    // After a timeout all are equal, or silent preferred registrars could fill every round.
    const prefers = (registrar: MessageTransport): boolean =>
      this.#timedOutRounds > 0 ||
      (events.prefers?.(registrar) !== false && !this.#known.isRetired(transportKey(registrar)));
    this.#headStart = new HeadStart(host, prefers, () => this.#fillAttempts());
    if (!this.#options.nearestRegistrar) return;
    this.#nearest = new NearestRegistrar(host, {
      scope: this.#options.scope,
      testPool: () => (this.#phase === 'settled' ? events.testPool?.() : undefined),
      others: () => {
        this.lookUpNames(); // for the next time: a registrar may return at another address
        return [...this.others()];
      },
      connect: (transport) => this.#connect(transport),
      moveTo: (channel, key) => this.#settle(channel, key),
    });
  }

  get home(): RegistrarChannel | undefined {
    return this.#home;
  }

  /** Whether a name may still lead to further registrars. */
  get isLookingUp(): boolean {
    return this.#known.isLookingUp;
  }

  /** The known registrars besides the home registrar and retired ones, by key. There are none without a home, since the hunt then tries them all. */
  others(): Map<string, MessageTransport> {
    const home = this.#home?.remote;
    const all = home === undefined ? [] : [...this.#known.inRandomOrder()];
    return new Map(
      all
        .filter(([key]) => !this.#known.isRetired(key))
        .filter(([key, other]) => key !== this.#homeKey && !(home && sameEndpoint(other, home))),
    );
  }

  /** Looks up the configured names again, since a registrar may have moved. */
  lookUpNames(): void {
    this.#known.lookUpNames(() => this.#lookedUp());
  }

  start(): void {
    if (this.#phase === 'stopped') this.#beginRound();
  }

  /** Closes the channel to the home registrar gracefully and drops all others. No callbacks follow. */
  stop(): void {
    this.#endHunt();
    this.#nearest?.stop();
    this.#doubtful.stop();
    this.#lookupTimer?.cancel();
    this.#phase = 'stopped';
    const home = this.#home;
    this.#home = undefined;
    this.#homeKey = undefined;
    home?.close();
    for (const channel of this.#accepted) if (channel !== home) channel.abort();
    this.#accepted.clear();
  }

  /** Handles a multicast announcement (RFC 5352 section 2.2.10). */
  serverAnnounced(message: ServerAnnounce, source: MessageTransport): void {
    if (scopeConflict(this.#options.scope, message.scope) !== undefined) return;
    const news = this.#known.announced(message, source);
    if (!news) return;
    this.#nearest?.onRegistrarsChanged();
    if (this.#phase === 'waiting') this.#beginRound();
    else if (this.#phase === 'round') this.#fillAttempts();
  }

  /**
   * The home registrar does not serve. Hunts for another one, and keeps this one until then (RFC 5352 section 3.7.2).
   * @returns false if no other registrar is known, so no hunt starts
   */
  seekAnother(): boolean {
    if (this.#phase === 'settled') {
      this.#known.lookUpNames(() => this.#lookedUp());
      if (this.#candidates().length === 0) this.#didNotServe.clear();
      if (this.#candidates().length > 0) this.#beginRound();
    }
    return this.#phase === 'waiting' || this.#phase === 'round';
  }

  /** The home registrar has served a request. Ends a hunt for another one and resets the pauses. */
  homeServed(): void {
    if (this.#incomingHome !== undefined) return;
    this.#failures = 0;
    this.#movesUnserved = 0;
    this.#didNotServe.clear();
    if (this.#home !== undefined && this.#phase !== 'settled') this.#endHunt();
  }

  /** Accepts a channel that a registrar opened. */
  accept(channel: RegistrarChannel): ChannelHandler<AsapMessage> {
    if (this.#phase === 'stopped') {
      channel.abort();
    } else {
      this.#accepted.add(channel);
      if (this.#accepted.size > this.#options.maxAccepted) this.#dropOldestAccepted();
    }
    return this.#handlerOf(() => channel);
  }

  /**
   * Makes the registrar on a channel that it opened the home registrar (RFC 5352 section 3.4, KA2.4), until this side
   * has reached one itself.
   * @returns false if the channel is down
   */
  adopt(channel: RegistrarChannel): boolean {
    if (!this.#accepted.has(channel)) return false;
    if (channel !== this.#home) this.#settle(channel, undefined);
    return true;
  }

  /** Whether the registrar on a channel connects from a place that was configured, announced or listed. */
  isKnown({ remote }: RegistrarChannel): boolean {
    return this.#known.isAt(remote.addresses);
  }

  /** @param looksUp false if a lookup has cut the pause short, since another would cut the next pause short too */
  #beginRound(looksUp = true): void {
    this.#endHunt();
    this.#nearest?.interrupt();
    this.#doubtful.abortChecks();
    this.#phase = 'round';
    const timeoutMs = backOffMs(timeoutsMs(this.#options.huntTimeoutMs, this.#options), this.#timedOutRounds);
    this.#timer = this.#host.setTimer(timeoutMs, () => this.#roundTimedOut());
    this.#beginPass(timeoutMs > retryPausesMs(this.#options).max, looksUp);
  }

  #beginPass(isRoundLong: boolean, looksUp = true): void {
    // As long as the longest pause is on average.
    const passMs = Math.max(shortestPassMs, 0.75 * retryPausesMs(this.#options).max);
    if (isRoundLong) this.#passTimer = this.#host.setTimer(passMs, () => this.#passEnded());
    this.#passBeganAtMs = this.#host.nowMs();
    this.#triedThisPass.clear();
    if (looksUp) {
      this.#isLookupDue = this.#known.isLookingUp;
      this.#known.lookUpNames(() => this.#lookedUp());
    }
    this.#fillAttempts();
  }

  /**
   * Attempts give way to registrars for which there was no room. The oldest one stays, because a slow line or a busy
   * registrar may need longer than a pass.
   */
  #passEnded(): void {
    this.#forgetFailures();
    const wanted = this.#attempts.size === maxHuntAttempts ? this.#candidates().length : 0;
    const givingWay = [...this.#attempts].slice(1, 1 + wanted);
    for (const [, key] of givingWay) this.#triedAtMs.set(key, this.#host.nowMs());
    this.#abortAttempts(givingWay);
    this.#beginPass(true);
  }

  /** A name has been looked up, and its registrars may have moved. */
  #lookedUp(): void {
    if (this.#phase !== 'round' && this.#phase !== 'waiting') return;
    this.#abortAttempts([...this.#attempts].filter(([, key]) => !this.#known.has(key)));
    if (this.#phase === 'round') this.#fillAttempts();
    else if (this.#candidates().some(([key]) => !this.#triedThisPass.has(key))) this.#beginRound(false);
    if (!this.#isLookupDue) return;
    this.#isLookupDue = false;
    this.#known.lookUpNames(() => this.#lookedUp());
  }

  /** SH1 and SH4. */
  #fillAttempts(): void {
    for (const [key, transport] of this.#headStart.admit(this.#candidates())) {
      if (this.#attempts.size >= maxHuntAttempts) return;
      if (this.#triedThisPass.has(key)) continue;
      this.#triedThisPass.add(key);
      this.#triedAtMs.set(key, this.#host.nowMs());
      this.#attempts.set(this.#connect(transport), key);
    }
    // Waits for a slow lookup only if there is nothing else to try.
    const isWaitingForNames = this.#triedThisPass.size === 0 && this.#known.isLookingUp;
    if (this.#attempts.size === 0 && !isWaitingForNames && !this.#headStart.isRunning) this.#roundFailed();
  }

  /** Registrars to try, those that have waited longest first; never the home registrar, or one that is being tried. */
  #candidates(): [string, MessageTransport][] {
    const callerAt = this.#incomingHome === 'unchecked' ? this.#home?.remote.addresses : undefined;
    const opening = [...this.#attempts.values()];
    const triedAtMs = (key: string): number => this.#triedAtMs.get(key) ?? -Number.MAX_VALUE;
    return [...this.#known.inRandomOrder()]
      .filter(([key]) => !opening.includes(key))
      .filter(([key, { addresses }]) =>
        callerAt === undefined
          ? key !== this.#homeKey && !this.#didNotServe.has(key)
          : shareAddress(addresses, callerAt),
      )
      .sort(([one], [other]) => triedAtMs(one) - triedAtMs(other));
  }

  /** SH5: T5-Serverhunt has expired. */
  #roundTimedOut(): void {
    this.#timedOutRounds++;
    this.#countFailedRound(this.#attempts.size > 0);
    this.#beginRound();
  }

  /** Every known registrar has failed before T5 expired, or none is known. The time that they took is part of the pause. */
  #roundFailed(): void {
    this.#countFailedRound(this.#triedThisPass.size > 0);
    this.#wait(Math.max(0, this.#passBeganAtMs + this.#backoffMs() - this.#host.nowMs()));
  }

  #countFailedRound(hasTried: boolean): void {
    this.#failures++;
    this.#forgetFailures();
    if (this.#incomingHome !== undefined) this.#incomingHome = 'doubtful';
    this.#host.log('info', hasTried ? 'no registrar can be reached' : 'no registrar is known', {
      failures: this.#failures,
    });
  }

  /** Gives registrars that did not serve another chance, and drops the records of those that are no longer known. */
  #forgetFailures(): void {
    this.#didNotServe.clear();
    for (const key of this.#triedAtMs.keys()) if (!this.#known.has(key)) this.#triedAtMs.delete(key);
  }

  #wait(delayMs: number): void {
    this.#endHunt();
    this.#phase = 'waiting';
    this.#timer = this.#host.setTimer(delayMs, () => this.#beginRound());
  }

  #backoffMs(): number {
    return withJitterMs(backOffMs(retryPausesMs(this.#options), this.#failures - 1), this.#host);
  }

  #connect(transport: MessageTransport): RegistrarChannel {
    const channel: RegistrarChannel = this.#host.connectRegistrar(
      transport,
      this.#handlerOf(() => channel),
    );
    return channel;
  }

  #handlerOf(channel: () => RegistrarChannel): ChannelHandler<AsapMessage> {
    return {
      onUp: () => this.#onUp(channel()),
      onMessage: (message) => this.#onMessage(message, channel()),
      onDown: (reason) => this.#onDown(channel(), reason),
    };
  }

  #onUp(channel: RegistrarChannel): void {
    this.#nearest?.onUp(channel);
    const key = this.#attempts.get(channel);
    if (key === undefined) return;
    this.#attempts.delete(channel);
    this.#settle(channel, key);
  }

  #onMessage(message: AsapMessage, channel: RegistrarChannel): void {
    if (this.#nearest?.onMessage(message, channel) === true) return;
    const conflict = 'scope' in message ? scopeConflict(this.#options.scope, message.scope) : undefined;
    if (conflict !== undefined) {
      this.#host.log('warn', 'registrar refused', { text: conflict, registrar: channel.remote });
      channel.abort();
      return;
    }
    if (message.type === 'error' && denialIn(message.causes) !== undefined) {
      this.#host.log('warn', 'refused by a registrar', {
        text: denialIn(message.causes),
        registrar: channel.remote,
      });
      // It closes the association. If it is the nearest one, it would win every round.
      if (channel === this.#home && this.#homeKey !== undefined) this.#didNotServe.add(this.#homeKey);
      return;
    }
    if (message.type === 'server-announce') {
      if (channel === this.#home && this.#incomingHome === undefined) this.#onList(message, channel.remote);
      return;
    }
    if (channel === this.#home || this.#accepted.has(channel)) this.#events.onMessage(message, channel);
  }

  #onList(list: ServerAnnounce, home: MessageTransport): void {
    this.#host.log('debug', 'registrars listed', { registrars: list.transports });
    for (const doubtful of this.#known.listed(list, home)) this.#doubtful.check(doubtful);
    this.#nearest?.onRegistrarsChanged();
    if (!this.#known.hasUnlisted) return;
    this.#lookupTimer?.cancel();
    this.#lookupTimer = this.#host.setTimer(this.#options.listedLifeMs, () => this.lookUpNames());
  }

  #onDown(channel: RegistrarChannel, reason: DownReason): void {
    this.#nearest?.onDown(channel);
    this.#accepted.delete(channel);
    if (channel === this.#home) this.#homeLost(reason);
    else if (this.#attempts.delete(channel)) this.#fillAttempts();
  }

  /** SH6. */
  #settle(channel: RegistrarChannel, key: string | undefined): void {
    const previous = this.#home;
    if (this.#homeKey !== undefined) this.#didNotServe.add(this.#homeKey);
    this.#home = channel;
    this.#homeKey = key;
    this.#homeSinceMs = this.#host.nowMs();
    this.#timedOutRounds = 0; // SH3
    this.#triedAtMs.clear();
    this.#endHunt();
    this.#incomingHome = undefined;
    if (key === undefined) {
      this.#incomingHome = this.isKnown(channel) ? 'unchecked' : 'doubtful';
      this.#wait(this.#backoffMs());
    }
    const level = this.#movesUnserved < maxLoggedMoves ? 'info' : 'debug';
    this.#host.log(level, 'home registrar', { registrar: channel.remote });
    this.#nearest?.onHome(channel, key === undefined);
    if (previous !== undefined) {
      this.#movesUnserved++;
      this.#accepted.delete(previous);
      previous.close();
    }
    this.#events.onHome(channel);
  }

  #homeLost(reason: DownReason): void {
    this.#host.log('info', 'home registrar lost', { registrar: this.#home?.remote, reason });
    this.#nearest?.stop();
    const key = this.#homeKey;
    // A registrar that stayed longer than the pause did not refuse us: its client just had no requests.
    if (this.#host.nowMs() - this.#homeSinceMs > this.#backoffMs()) this.#failures = 0;
    this.#home = undefined;
    this.#homeKey = undefined;
    if (this.#phase === 'settled' || this.#incomingHome !== undefined) {
      if (key !== undefined) this.#triedAtMs.set(key, this.#host.nowMs()); // SH5.2: others first
      this.#wait(
        this.#failures === 0 ? this.#options.lossJitterMs * this.#randomFraction() : this.#backoffMs(),
      );
    }
    this.#incomingHome = undefined;
    this.#failures++; // until a home registrar has served a request
    this.#events.onLost();
  }

  #endHunt(): void {
    this.#timer?.cancel();
    this.#passTimer?.cancel();
    this.#headStart.reset();
    this.#abortAttempts();
    this.#phase = 'settled';
  }

  #abortAttempts(attempts = [...this.#attempts]): void {
    for (const [channel] of attempts) this.#attempts.delete(channel);
    for (const [channel] of attempts) channel.abort();
  }

  #dropOldestAccepted(): void {
    for (const channel of this.#accepted) {
      if (channel === this.#home) continue;
      this.#accepted.delete(channel);
      channel.abort();
      return;
    }
  }

  #randomFraction(): number {
    return this.#host.randomUint32() / 2 ** 32;
  }
}
