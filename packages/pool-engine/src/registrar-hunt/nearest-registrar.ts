import type { AsapMessage, MessageTransport, PoolHandle } from '@rserpool/wire';
import type { Channel } from '../port/channel.ts';
import type { Timer } from '../port/host.ts';
import { backOffMs, withJitterMs } from '../timer/back-off.ts';
import type { RegistrarUserHost } from './registrar-hunt-options.ts';

type RegistrarChannel = Channel<AsapMessage>;

/** A registrar is nearer if its round-trip time is shorter by this much, and by a third. */
const leastGainMs = 10;
/** Pauses between comparisons. They grow only while every registrar answers, because then none is about to come back. */
const pausesMs = { min: 10_000, max: 300_000 };
/** How long the process stays where it is after a nearer registrar has failed to serve it. */
const holdOffsMs = { min: 30_000, max: 900_000 };
/** A registrar that has served for this long was a good choice. */
const probationMs = 60_000;
const probeTimeoutMs = 3_000;
const maxProbes = 8;

/** What the search for a nearer registrar needs from the hunt. */
export interface NearestRegistrarHunt {
  readonly scope: string | undefined;
  /** A pool that a working registrar must know. Undefined while the home registrar should not change. */
  testPool(): PoolHandle | undefined;
  /** The other known registrars by key. */
  others(): readonly (readonly [string, MessageTransport])[];
  /** Opens a channel, whose events the hunt passes on while it is a probe. */
  connect(transport: MessageTransport): RegistrarChannel;
  moveTo(channel: RegistrarChannel, key: string): void;
}

interface Probe {
  readonly key: string;
  readonly poolHandle: PoolHandle;
  /** Undefined until the channel is up. */
  askedAtMs: number | undefined;
}

/** The registrar that the process has last moved to. */
interface Choice {
  readonly channel: RegistrarChannel;
  readonly atMs: number;
}

/**
 * Moves a process to a registrar that is clearly nearer than its home, such as that of its own site after a restart.
 *
 * Each comparison resolves a pool at the other registrars, and times their answers. A registrar that does not list the
 * pool is starting, cut off or denies access, and does not count. The home registrar counts with its shortest round-trip
 * time so far. So every move lowers that time by a third, and jitter cannot move a process back and forth. A process whose
 * home is too near to be beaten sends nothing.
 */
export class NearestRegistrar {
  readonly #host: RegistrarUserHost;
  readonly #hunt: NearestRegistrarHunt;
  readonly #probes = new Map<RegistrarChannel, Probe>();
  #home: RegistrarChannel | undefined;
  #homeRoundTripMs = Infinity;
  /** Until the next comparison, or the end of the current one. */
  #timer: Timer | undefined;
  /** Consecutive comparisons in which every registrar has answered. */
  #completeComparisons = 0;
  #isAnyMissing = false;
  #chosen: Choice | undefined;
  /** How often in a row the process had to leave a chosen registrar again soon. */
  #badChoices = 0;
  #heldOffUntilMs = -Infinity;

  constructor(host: RegistrarUserHost, hunt: NearestRegistrarHunt) {
    this.#host = host;
    this.#hunt = hunt;
  }

  /** @param isTakeover the new home registrar has called, so the previous one is dead rather than unwilling */
  onHome(channel: RegistrarChannel, isTakeover: boolean): void {
    const chosen = this.#chosen;
    if (chosen !== undefined && chosen.channel === this.#home && !isTakeover) this.#giveUp(chosen);
    if (channel !== chosen?.channel) this.#homeRoundTripMs = Infinity;
    this.#home = channel;
    this.#completeComparisons = 0;
    this.#pause();
  }

  /** The home registrar is gone, or the hunt has stopped. */
  stop(): void {
    this.#home = undefined;
    this.#endComparison();
  }

  /** The hunt needs the way clear: SCTP allows only one association between two endpoints. */
  interrupt(): void {
    if (this.#probes.size > 0) this.#pause();
  }

  /** A registrar has joined, or has come back. */
  onRegistrarsChanged(): void {
    if (this.#completeComparisons === 0) return;
    this.#completeComparisons = 0;
    this.#pause();
  }

  onUp(channel: RegistrarChannel): void {
    const probe = this.#probes.get(channel);
    if (probe === undefined) return;
    const { scope } = this.#hunt;
    const { poolHandle } = probe;
    probe.askedAtMs = this.#host.nowMs();
    channel.send({
      type: 'handle-resolution',
      poolHandle,
      subscribe: false,
      items: 1,
      ...(scope && { scope }),
    });
  }

  /** @returns false if the channel is no probe */
  onMessage(message: AsapMessage, channel: RegistrarChannel): boolean {
    const probe = this.#probes.get(channel);
    if (probe?.askedAtMs === undefined) return false;
    if (message.type !== 'handle-resolution-response') return true;
    this.#probes.delete(channel);
    const roundTripMs = this.#host.nowMs() - probe.askedAtMs;
    const works = message.elements.length > 0;
    if (works && this.#isNearer(roundTripMs) && this.#hunt.testPool() !== undefined) {
      this.#move(channel, probe.key, roundTripMs);
    } else {
      channel.close();
      this.#probeEnded(works && !this.#isNearer(roundTripMs));
    }
    return true;
  }

  onDown(channel: RegistrarChannel): void {
    if (this.#probes.delete(channel)) this.#probeEnded(false);
  }

  /** The hunt has replaced the chosen registrar, because it did not serve. */
  #giveUp(chosen: Choice): void {
    const nowMs = this.#host.nowMs();
    if (nowMs - chosen.atMs >= probationMs) this.#badChoices = 0;
    else this.#heldOffUntilMs = nowMs + backOffMs(holdOffsMs, this.#badChoices++);
  }

  #isNearer(roundTripMs: number): boolean {
    return this.#homeRoundTripMs - roundTripMs >= Math.max(leastGainMs, this.#homeRoundTripMs / 3);
  }

  #measureHome(): void {
    this.#homeRoundTripMs = Math.min(this.#homeRoundTripMs, this.#home?.roundTripTimeMs() ?? Infinity);
  }

  #pause(): void {
    this.#endComparison();
    if (this.#home === undefined) return;
    this.#measureHome();
    const pauseMs = withJitterMs(backOffMs(pausesMs, this.#completeComparisons), this.#host);
    this.#timer = this.#host.setTimer(pauseMs, () => this.#compare());
  }

  #compare(): void {
    const home = this.#home;
    this.#measureHome();
    if (home === undefined || !this.#isNearer(0)) return;
    const poolHandle = this.#hunt.testPool();
    const isHeldOff = this.#host.nowMs() < this.#heldOffUntilMs;
    if (poolHandle === undefined || isHeldOff || this.#homeRoundTripMs === Infinity) {
      this.#pause();
      return;
    }
    const others = this.#hunt.others();
    for (const [key, transport] of others.slice(0, maxProbes))
      this.#probes.set(this.#hunt.connect(transport), { key, poolHandle, askedAtMs: undefined });
    this.#isAnyMissing = others.length === 0 || this.#probes.size < others.length;
    this.#timer = this.#host.setTimer(probeTimeoutMs, () => {
      this.#completeComparisons = 0;
      this.#pause();
    });
  }

  #probeEnded(isRuledOut: boolean): void {
    this.#isAnyMissing ||= !isRuledOut;
    if (this.#probes.size > 0) return;
    this.#completeComparisons = this.#isAnyMissing ? 0 : this.#completeComparisons + 1;
    this.#pause();
  }

  #move(channel: RegistrarChannel, key: string, roundTripMs: number): void {
    this.#host.log('info', 'nearer registrar found', {
      registrar: channel.remote,
      roundTripTimeMs: Math.round(roundTripMs),
      beforeMs: Math.round(this.#homeRoundTripMs),
    });
    this.#chosen = { channel, atMs: this.#host.nowMs() };
    this.#homeRoundTripMs = roundTripMs;
    this.#hunt.moveTo(channel, key);
  }

  #endComparison(): void {
    this.#timer?.cancel();
    const channels = [...this.#probes.keys()];
    this.#probes.clear();
    for (const channel of channels) channel.abort();
  }
}
