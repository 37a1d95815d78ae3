import type { AsapMessage, MessageTransport, ServerAnnounce } from '@rserpool/wire';
import { denialIn, scopeConflict } from '../access/denial.ts';
import type { Channel, ChannelHandler, DownReason } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import { shareAddress } from '../port/addresses.ts';
import { KnownRegistrars } from './known-registrars.ts';
import { registrarHuntDefaults } from './registrar-hunt-options.ts';
import type {
  RegistrarHuntEvents,
  RegistrarHuntOptions,
  RegistrarUserHost,
} from './registrar-hunt-options.ts';

/** Registrars that a client tries to connect to at the same time (RFC 5352 section 3.6, SH1). */
const maxHuntAttempts = 3;

type RegistrarChannel = Channel<AsapMessage>;

/**
 * Finds a home registrar, and a new one whenever it is lost (RFC 5352 section 3.6). It hunts in rounds and tries up to
 * three registrars at a time, starting with those that earlier rounds did not try. When one fails, the next takes its
 * place. The first one that connects becomes the home registrar, and the other attempts are dropped.
 */
export class RegistrarHunt {
  readonly #host: RegistrarUserHost;
  readonly #options: Required<RegistrarHuntOptions>;
  readonly #events: RegistrarHuntEvents;
  readonly #known: KnownRegistrars;
  /** Channels that are being opened, with the key of their transport. */
  readonly #attempts = new Map<RegistrarChannel, string>();
  /** Channels that registrars opened, the oldest first. */
  readonly #accepted = new Set<RegistrarChannel>();
  #triedThisRound = new Set<string>();
  #triedInEarlierRounds = new Set<string>();
  /** Home registrars that did not serve us, one after the other. The next round leaves them out. */
  readonly #didNotServe = new Set<string>();
  /** 'waiting' for the next round, or until a registrar becomes known; 'round' during one. */
  #phase: 'stopped' | 'settled' | 'waiting' | 'round' = 'stopped';
  #timer: Timer | undefined;
  #roundTimeoutMs: number;
  /** Consecutive failures: rounds without success, and registrars that were lost before they answered. */
  #failures = 0;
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
    this.#roundTimeoutMs = this.#options.huntTimeoutMs;
    this.#known = new KnownRegistrars(host, this.#options);
  }

  get home(): RegistrarChannel | undefined {
    return this.#home;
  }

  start(): void {
    if (this.#phase === 'stopped') this.#beginRound();
  }

  /** Closes the channel to the home registrar gracefully and drops all others. No callbacks follow. */
  stop(): void {
    this.#endHunt();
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

  #beginRound(): void {
    this.#abortAttempts();
    this.#timer?.cancel();
    this.#triedThisRound = new Set();
    this.#phase = 'round';
    this.#timer = this.#host.setTimer(this.#roundTimeoutMs, () => this.#roundTimedOut());
    this.#known.lookUpNames(() => this.#lookedUp());
    this.#fillAttempts();
  }

  /** A name has been looked up, and its registrars may have moved. */
  #lookedUp(): void {
    if (this.#phase !== 'round' && this.#phase !== 'waiting') return;
    for (const [channel, key] of this.#attempts) {
      if (this.#known.has(key)) continue;
      this.#attempts.delete(channel);
      channel.abort();
    }
    if (this.#phase === 'round') this.#fillAttempts();
    else if (this.#candidates().some(([key]) => !this.#triedThisRound.has(key))) this.#beginRound();
  }

  /** SH1 and SH4. */
  #fillAttempts(): void {
    for (const [key, transport] of this.#candidates()) {
      if (this.#attempts.size >= maxHuntAttempts) return;
      if (this.#triedThisRound.has(key)) continue;
      this.#triedThisRound.add(key);
      const channel: RegistrarChannel = this.#host.connectRegistrar(
        transport,
        this.#handlerOf(() => channel),
      );
      this.#attempts.set(channel, key);
    }
    // Waits for a slow lookup only if there is nothing else to try.
    const isWaitingForNames = this.#triedThisRound.size === 0 && this.#known.isLookingUp;
    if (this.#attempts.size === 0 && !isWaitingForNames) this.#roundFailed();
  }

  /** Registrars to try, those without an earlier attempt first. The home registrar is never among them. */
  #candidates(): [string, MessageTransport][] {
    const callerAt = this.#incomingHome === 'unchecked' ? this.#home?.remote.addresses : undefined;
    const candidates = [...this.#known.inRandomOrder()].filter(([key, { addresses }]) =>
      callerAt === undefined
        ? key !== this.#homeKey && !this.#didNotServe.has(key)
        : shareAddress(addresses, callerAt),
    );
    const isNew = ([key]: [string, MessageTransport]): boolean => !this.#triedInEarlierRounds.has(key);
    return [...candidates.filter(isNew), ...candidates.filter((entry) => !isNew(entry))];
  }

  /** SH5: T5-Serverhunt has expired. */
  #roundTimedOut(): void {
    this.#roundTimeoutMs = Math.min(this.#roundTimeoutMs * 2, this.#options.maxRetryDelayMs);
    this.#failures++;
    this.#rememberRound();
    this.#beginRound();
  }

  /** Every known registrar has failed before T5 expired, or none is known. */
  #roundFailed(): void {
    const noneKnown = this.#triedThisRound.size === 0;
    this.#failures++;
    this.#rememberRound();
    this.#wait(this.#backoffMs());
    this.#host.log('info', noneKnown ? 'no registrar is known' : 'no registrar can be reached', {
      failures: this.#failures,
    });
  }

  #rememberRound(): void {
    this.#didNotServe.clear();
    if (this.#incomingHome !== undefined) this.#incomingHome = 'doubtful';
    const triedAll = this.#candidates().every(
      ([key]) => this.#triedInEarlierRounds.has(key) || this.#triedThisRound.has(key),
    );
    this.#triedInEarlierRounds = triedAll
      ? new Set()
      : new Set([...this.#triedInEarlierRounds, ...this.#triedThisRound]);
  }

  #wait(delayMs: number): void {
    this.#timer?.cancel();
    this.#phase = 'waiting';
    this.#timer = this.#host.setTimer(delayMs, () => this.#beginRound());
  }

  #backoffMs(): number {
    const { retryDelayMs, maxRetryDelayMs } = this.#options;
    const fullMs = Math.min(retryDelayMs * 2 ** (this.#failures - 1), maxRetryDelayMs);
    return fullMs * (0.75 + this.#randomFraction() / 2);
  }

  #handlerOf(channel: () => RegistrarChannel): ChannelHandler<AsapMessage> {
    return {
      onUp: () => this.#onUp(channel()),
      onMessage: (message) => this.#onMessage(message, channel()),
      onDown: (reason) => this.#onDown(channel(), reason),
    };
  }

  #onUp(channel: RegistrarChannel): void {
    const key = this.#attempts.get(channel);
    if (key === undefined) return;
    this.#attempts.delete(channel);
    this.#settle(channel, key);
  }

  #onMessage(message: AsapMessage, channel: RegistrarChannel): void {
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
      if (channel !== this.#home || this.#incomingHome !== undefined) return;
      this.#host.log('debug', 'registrars listed', { registrars: message.transports });
      this.#known.listed(message.transports, channel.remote);
      return;
    }
    if (channel === this.#home || this.#accepted.has(channel)) this.#events.onMessage(message, channel);
  }

  #onDown(channel: RegistrarChannel, reason: DownReason): void {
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
    this.#roundTimeoutMs = this.#options.huntTimeoutMs; // SH3
    this.#triedInEarlierRounds = new Set();
    this.#endHunt();
    this.#incomingHome = undefined;
    if (key === undefined) {
      this.#incomingHome = this.isKnown(channel) ? 'unchecked' : 'doubtful';
      this.#wait(this.#backoffMs());
    }
    this.#host.log('info', 'home registrar', { registrar: channel.remote });
    if (previous !== undefined) {
      this.#accepted.delete(previous);
      previous.close();
    }
    this.#events.onHome(channel);
  }

  #homeLost(reason: DownReason): void {
    this.#host.log('info', 'home registrar lost', { registrar: this.#home?.remote, reason });
    const key = this.#homeKey;
    // A registrar that stayed longer than the pause did not refuse us: its client just had no requests.
    if (this.#host.nowMs() - this.#homeSinceMs > this.#backoffMs()) this.#failures = 0;
    this.#home = undefined;
    this.#homeKey = undefined;
    if (this.#phase === 'settled' || this.#incomingHome !== undefined) {
      if (key !== undefined) this.#triedInEarlierRounds.add(key); // SH5.2: others first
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
    this.#abortAttempts();
    this.#phase = 'settled';
  }

  #abortAttempts(): void {
    const channels = [...this.#attempts.keys()];
    this.#attempts.clear();
    for (const channel of channels) channel.abort();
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
