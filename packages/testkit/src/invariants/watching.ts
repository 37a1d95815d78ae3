import { defaultRegistrarLimits, defaultTimers } from '@rserpool/pool-engine';
import type { Element } from '@rserpool/pool-engine';
import type { AsapMessage, EnrpMessage, MessageTransport } from '@rserpool/wire';
import type { PoolWorld, RegistrarProcess, WorldProcess } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import type { WorldRules } from './invariant.ts';
import { elementKey, workingRegistrars } from './views.ts';

/**
 * The second mismatch in a row counts; after resynchronisations that did not help up to four heartbeats pass before the next; a
 * table that was requested and has not come is waited for up to 30 s.
 */
const longestMismatchMs = 45_000;
/** If the peer hung in between, the time starts again. */
const longestGapMs = 10_000;

/** Of presences in a row that differ: when the first came, and the last. */
interface Mismatch {
  readonly beganMs: number;
  readonly lastMs: number;
}

/**
 * A registrar whose checksum for a peer differs from what that peer's presences tell loads the peer's elements anew (RFC 5353 section
 * 3.6.1): it does not go on to differ without asking for the handle table.
 */
export class MismatchesFollowed extends Invariant {
  readonly name = 'mismatches-followed';
  readonly #rules: WorldRules;
  /** By registrar and peer: when the first of the presences in a row that differ came, or the last request for its table went. */
  readonly #since = new WeakMap<WorldProcess, Map<number, Mismatch>>();

  constructor(world: PoolWorld, rules: WorldRules) {
    super(world);
    this.#rules = rules;
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    const registrar = this.world.process(by.name);
    if (message.type !== 'presence' || registrar?.kind !== 'registrar' || this.#rules.mangled) return;
    const { engine, node } = registrar;
    const { checksum, senderId } = message;
    const since = this.#since.get(by) ?? new Map<number, Mismatch>();
    this.#since.set(by, since);
    const isComparable = engine.phase === 'serving' && !node.holding && engine.hasPeer(senderId);
    if (!isComparable || checksum === undefined || engine.handlespace.checksum(senderId) === checksum) {
      since.delete(senderId);
      return;
    }
    const { nowMs } = this.world.clock;
    const before = since.get(senderId);
    const beganMs = before === undefined || nowMs - before.lastMs > longestGapMs ? nowMs : before.beganMs;
    since.set(senderId, { beganMs, lastMs: nowMs });
    const lastedMs = nowMs - beganMs;
    if (lastedMs > longestMismatchMs) {
      this.violated(
        `${by.name} differs from ${senderId} for ${lastedMs.toFixed(0)} ms, and does not ask for its table`,
      );
    }
  }

  override onEnrpSent(by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    if (message.type === 'handle-table-request') this.#since.get(by)?.delete(message.receiverId);
  }
}

/** Between two keep-alives 7.5 s at most, then 5 s for the answer, and a lost association is noticed after 10 s. */
const longestUnaskedMs = 30_000;
/** How long one element that does not answer holds up the adoption of the next. */
const adoptionMs = 6_000;

/**
 * A registrar asks each of its own elements by keep-alives whether it lives (RFC 5352 section 3.5), those that it has taken over
 * too (RFC 5353 section 3.5.2): no element stays in the handlespace unasked.
 */
export class OwnElementsAsked extends Invariant {
  readonly name = 'own-elements-asked';
  /** By registrar and element: when it was last asked, or registered. */
  readonly #asked = new WeakMap<WorldProcess, Map<string, number>>();
  /** Since when a registrar owns an element, as far as that was seen. */
  readonly #ownedSince = new WeakMap<WorldProcess, Map<Element, number>>();

  override onAsapSent(by: WorldProcess, _to: MessageTransport, message: AsapMessage): void {
    if (message.type === 'endpoint-keep-alive' && message.elementId !== undefined) {
      this.#askedOf(by).set(elementKey(message.poolHandle, message.elementId), this.world.clock.nowMs);
    } else if (message.type === 'registration-response' && !message.rejected) {
      this.#askedOf(by).set(elementKey(message.poolHandle, message.elementId), this.world.clock.nowMs);
    }
  }

  override now(): void {
    for (const registrar of workingRegistrars(this.world)) {
      if (registrar.node.holding || registrar.engine.phase !== 'serving') this.#ownedSince.delete(registrar);
      else this.#check(registrar);
    }
  }

  #check(registrar: RegistrarProcess): void {
    const { nowMs } = this.world.clock;
    const { handlespace, id } = registrar.engine;
    const { adoptionsAtOnce = defaultRegistrarLimits.adoptionsAtOnce } = registrar.options.limits ?? {};
    const limitMs = longestUnaskedMs + (adoptionMs * handlespace.elementCount) / adoptionsAtOnce;
    const before = this.#ownedSince.get(registrar);
    const owned = new Map<Element, number>();
    this.#ownedSince.set(registrar, owned);
    for (const element of handlespace.ownedBy(id)) {
      const sinceMs = before?.get(element) ?? nowMs;
      owned.set(element, sinceMs);
      const key = elementKey(element.pool.handle, element.elementId);
      const unaskedMs = nowMs - Math.max(sinceMs, this.#askedOf(registrar).get(key) ?? -Infinity);
      if (unaskedMs > limitMs) {
        this.violated(`${registrar.name} has not asked its element ${key} for ${unaskedMs.toFixed(0)} ms`);
      }
    }
  }

  #askedOf(by: WorldProcess): Map<string, number> {
    const asked = this.#asked.get(by) ?? new Map<string, number>();
    this.#asked.set(by, asked);
    return asked;
  }
}

/** Clocks may be a per cent slow, and a process that was hung catches up. */
const slackMs = 1_000;
/** The check for orphans comes with each heartbeat, and a takeover in small slices takes a moment. */
const orphanMs = 25_000;

/**
 * A peer that was silent for MAX-TIME-LAST-HEARD is not taken for active any longer (RFC 5353 section 3.4.3), and every owner of
 * elements is watched: it is in the list of peers.
 */
export class PeersWatched extends Invariant {
  readonly name = 'peers-watched';
  /** By registrar: owners that are no peers, and since when. */
  readonly #orphans = new WeakMap<RegistrarProcess, Map<number, number>>();

  override now(): void {
    for (const registrar of workingRegistrars(this.world)) {
      if (registrar.node.holding || registrar.engine.phase !== 'serving') this.#orphans.delete(registrar);
      else this.#check(registrar);
    }
  }

  #check(registrar: RegistrarProcess): void {
    const { engine, host, name, options } = registrar;
    const { maxTimeLastHeardMs } = { ...defaultTimers, ...options.timers };
    const peers = engine.peers();
    for (const { registrarId, state, lastHeardMs } of peers) {
      const silentMs = host.nowMs() - lastHeardMs;
      if (state === 'active' && silentMs > maxTimeLastHeardMs + slackMs) {
        this.violated(`${name} has ${registrarId} as active, which was silent for ${silentMs.toFixed(0)} ms`);
      }
    }
    const known = new Set([engine.id, ...peers.map(({ registrarId }) => registrarId)]);
    const before = this.#orphans.get(registrar);
    const orphans = new Map<number, number>();
    this.#orphans.set(registrar, orphans);
    for (const ownerId of engine.handlespace.owners()) {
      if (known.has(ownerId)) continue;
      const sinceMs = before?.get(ownerId) ?? this.world.clock.nowMs;
      orphans.set(ownerId, sinceMs);
      const orphanedMs = this.world.clock.nowMs - sinceMs;
      if (orphanedMs > orphanMs) {
        this.violated(
          `${name} has had elements of ${ownerId}, which is no peer, for ${orphanedMs.toFixed(0)} ms`,
        );
      }
    }
  }
}
