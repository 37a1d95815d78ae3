import type { AsapMessage, HandleResolutionResponse, MessageTransport, PoolHandle } from '@rserpool/wire';
import type { Channel } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import type { RegistrarHunt } from '../registrar-hunt/registrar-hunt.ts';
import type { PoolUserHost, PoolUserSettings } from './pool-user-options.ts';
import { resolutionRequest } from './resolution-requests.ts';
import { AnswerParts } from './whole-lists.ts';

/** The longest wait for the answers of a round. Later answers still count for later selections. */
const maxWaitMs = 2_000;
/** The least time between the end of one round for a pool and the start of the next. */
const roundIntervalMs = 1_000;
/** For this long after a round, its answers are good enough to use while the next round runs. */
const recentMs = 5_000;
/** The connections close when no round has begun for this long. */
const idleMs = 10_000;

/** A connection to one registrar. */
interface Contact {
  readonly channel: Channel<AsapMessage>;
  /** Pools that it has not answered for. They are sent once the channel is up. */
  readonly unanswered: Set<PoolHandle>;
  isUp: boolean;
}

/** Asks all other registrars for one pool. */
interface Round {
  readonly waiters: (() => void)[];
  readonly timer: Timer;
}

/**
 * Asks the registrars other than the home registrar for a pool. A registrar that is cut off from its peers or from servers has an
 * incomplete handlespace, and cannot know what it lacks. The user keeps its home registrar meanwhile, which may be the nearest one, or the
 * only one that knows another pool.
 */
export class OtherRegistrars {
  readonly #host: PoolUserHost;
  readonly #settings: PoolUserSettings;
  readonly #hunt: RegistrarHunt;
  readonly #onAnswer: (registrarKey: string, response: HandleResolutionResponse) => boolean;
  /** By the key of the registrar. */
  readonly #contacts = new Map<string, Contact>();
  readonly #rounds = new Map<PoolHandle, Round>();
  /** When the last round for a pool ended, the oldest first. */
  readonly #endedAtMs = new Map<PoolHandle, number>();
  #idleTimer: Timer | undefined;

  /** @param onAnswer returns whether the answer has what was missing, which ends the round */
  constructor(
    host: PoolUserHost,
    settings: PoolUserSettings,
    hunt: RegistrarHunt,
    onAnswer: (registrarKey: string, response: HandleResolutionResponse) => boolean,
  ) {
    this.#host = host;
    this.#settings = settings;
    this.#hunt = hunt;
    this.#onAnswer = onAnswer;
  }

  /**
   * Begins a round for the pool, unless one runs or has just ended.
   * @param onReady called once, perhaps inside this call: when the round ends, or at once if a recent one has
   */
  ask(poolHandle: PoolHandle, onReady?: () => void): void {
    const ageMs = this.#host.nowMs() - (this.#endedAtMs.get(poolHandle) ?? -Infinity);
    const round =
      this.#rounds.get(poolHandle) ?? (ageMs < roundIntervalMs ? undefined : this.#begin(poolHandle));
    if (round === undefined || ageMs < recentMs) onReady?.();
    else if (onReady !== undefined) round.waiters.push(onReady);
  }

  /** Ends all rounds, and closes the connections. */
  stop(): void {
    this.#idleTimer?.cancel();
    for (const key of [...this.#contacts.keys()]) this.#disconnect(key);
    for (const poolHandle of [...this.#rounds.keys()]) this.#end(poolHandle);
  }

  /** @returns undefined if there is nobody to ask, or too many pools are being asked for */
  #begin(poolHandle: PoolHandle): Round | undefined {
    const { requestTimeoutMs, maxOutstandingRequests } = this.#settings;
    const registrars = this.#hunt.others();
    if (registrars.size === 0 || this.#rounds.size >= maxOutstandingRequests) return undefined;
    for (const key of [...this.#contacts.keys()]) if (!registrars.has(key)) this.#disconnect(key);
    for (const [key, transport] of registrars) {
      const contact = this.#contacts.get(key) ?? this.#connect(key, transport);
      if (contact.unanswered.has(poolHandle) || contact.unanswered.size >= maxOutstandingRequests) continue;
      contact.unanswered.add(poolHandle);
      if (contact.isUp) this.#send(contact, poolHandle);
    }
    this.#idleTimer?.cancel();
    this.#idleTimer = this.#host.setTimer(idleMs, () => this.stop());
    const timer = this.#host.setTimer(Math.min(maxWaitMs, requestTimeoutMs), () => this.#end(poolHandle));
    const round = { waiters: [], timer };
    this.#rounds.set(poolHandle, round);
    return round;
  }

  #connect(key: string, transport: MessageTransport): Contact {
    const connect = this.#host.connectOtherRegistrar ?? this.#host.connectRegistrar;
    const isCurrent = (): boolean => this.#contacts.get(key) === contact;
    const parts = new AnswerParts();
    const channel = connect(transport, {
      onUp: () => {
        contact.isUp = true;
        if (isCurrent()) for (const poolHandle of contact.unanswered) this.#send(contact, poolHandle);
      },
      onMessage: (message) => {
        const response = message.type === 'handle-resolution-response' ? parts.join(message) : undefined;
        if (isCurrent() && response !== undefined) this.#answered(key, contact, response);
      },
      onDown: () => {
        if (!isCurrent()) return;
        this.#contacts.delete(key);
        if (!contact.isUp) this.#hunt.lookUpNames();
        for (const poolHandle of contact.unanswered) this.#endIfAnswered(poolHandle);
      },
    });
    const contact: Contact = { channel, unanswered: new Set(), isUp: false };
    this.#contacts.set(key, contact);
    return contact;
  }

  #disconnect(key: string): void {
    const contact = this.#contacts.get(key);
    this.#contacts.delete(key);
    if (contact?.isUp === true && contact.unanswered.size === 0) contact.channel.close();
    else contact?.channel.abort();
  }

  #send({ channel }: Contact, poolHandle: PoolHandle): void {
    const request = resolutionRequest(this.#settings, poolHandle, Infinity);
    channel.send({ ...request, subscribe: false, wantsRegistrars: false });
  }

  #answered(key: string, contact: Contact, response: HandleResolutionResponse): void {
    const { poolHandle } = response;
    if (!contact.unanswered.delete(poolHandle)) return;
    if (this.#onAnswer(key, response)) this.#end(poolHandle);
    else this.#endIfAnswered(poolHandle);
  }

  #endIfAnswered(poolHandle: PoolHandle): void {
    if (![...this.#contacts.values()].some(({ unanswered }) => unanswered.has(poolHandle)))
      this.#end(poolHandle);
  }

  #end(poolHandle: PoolHandle): void {
    const round = this.#rounds.get(poolHandle);
    if (round === undefined) return;
    const nowMs = this.#host.nowMs();
    round.timer.cancel();
    this.#rounds.delete(poolHandle);
    this.#endedAtMs.delete(poolHandle);
    this.#endedAtMs.set(poolHandle, nowMs);
    for (const [oldest, endedAtMs] of this.#endedAtMs) {
      if (nowMs - endedAtMs < recentMs) break;
      this.#endedAtMs.delete(oldest);
    }
    for (const waiter of round.waiters) waiter();
  }
}
