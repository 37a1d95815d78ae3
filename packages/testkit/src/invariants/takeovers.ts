import { defaultTimers } from '@rserpool/pool-engine';
import type { AsapMessage, EnrpMessage, MessageTransport } from '@rserpool/wire';
import type { PoolWorld, ProcessEvent, RegistrarProcess, WorldProcess } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import type { WorldRules } from './invariant.ts';
import { elementKey, servingElements } from './views.ts';

interface Attempt {
  readonly beganMs: number;
  /** Those that were active when it began and have not acknowledged. */
  readonly awaited: Set<number>;
}

/** ENRP_INIT_TAKEOVER is sent this often; peers that have not acknowledged by then do not count. By a clock that is one per cent fast. */
const givenUpAfter = 3 * 0.98;

/**
 * Nobody takes over a registrar unless every other has acknowledged, is gone, or was asked three times (RFC 5353 section 3.5.1); who
 * is asked acknowledges at once, unless it wants to take over the same registrar itself and has the higher identifier; and
 * who has won tells every active peer.
 */
export class TakeoverArbitration extends Invariant {
  readonly name = 'takeover-arbitration';
  readonly #rules: WorldRules;
  readonly #attempts = new Map<WorldProcess, Map<number, Attempt>>();
  /** The ENRP_INIT_TAKEOVER that is being worked on and must be acknowledged. */
  #mustAcknowledge:
    { readonly by: WorldProcess; readonly peerId: number; readonly targetId: number } | undefined;
  /** The peers that learned in this event that a target was taken over. */
  readonly #told = new Map<number, number>();
  /** Attempts whose target was dropped in this event. */
  readonly #ending = new Map<number, Attempt>();

  constructor(world: PoolWorld, rules: WorldRules) {
    super(world);
    this.#rules = rules;
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    if (message.type !== 'init-takeover' && message.type !== 'init-takeover-ack') return;
    const registrar = this.#registrar(by);
    if (registrar === undefined || registrar.engine.phase === 'stopped') return;
    const { senderId, receiverId } = message;
    const { id } = registrar.engine;
    if (receiverId !== 0 && receiverId !== id) return;
    if (message.type === 'init-takeover-ack') {
      this.#attemptsOf(by).get(message.targetId)?.awaited.delete(senderId);
    } else {
      const { targetId } = message;
      if (!registrar.engine.hasPeer(senderId) || targetId === id || targetId === senderId) return;
      if (this.#attemptsOf(by).has(targetId) && senderId < id) return;
      if (this.#rules.mangled) return; // the association may be known by a spoilt identifier
      this.#mustAcknowledge = { by, peerId: senderId, targetId };
    }
  }

  override onEnrpSent(by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    const asked = this.#mustAcknowledge;
    if (message.type === 'init-takeover-ack' && this.#attemptsOf(by).has(message.targetId)) {
      this.violated(`${by.name} acknowledged the takeover of ${message.targetId}, but continues its own`);
    }
    if (message.type === 'takeover-server') {
      this.#told.set(message.targetId, (this.#told.get(message.targetId) ?? 0) + 1);
    } else if (
      message.type === 'init-takeover-ack' &&
      asked?.by === by &&
      asked.targetId === message.targetId
    ) {
      this.#mustAcknowledge = undefined;
    }
  }

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    if (this.#told.size > 0) this.#told.clear();
    if (this.#ending.size > 0) this.#ending.clear();
    this.#checkTargets(registrar);
    const asked = this.#mustAcknowledge;
    if (asked === undefined) return;
    this.#mustAcknowledge = undefined;
    const { by, peerId, targetId } = asked;
    if (this.#registrar(by)?.engine.hasPeer(peerId) === true)
      this.violated(`${by.name} did not acknowledge to ${peerId} the takeover of ${targetId}`);
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    const registrar = this.#registrar(by);
    if (registrar === undefined) return;
    const attempts = this.#attemptsOf(by);
    if (event.type === 'takeover-started') {
      for (const { awaited } of attempts.values()) awaited.delete(event.targetId);
      attempts.set(event.targetId, this.#attempt(registrar, event.targetId));
    } else if (event.type === 'takeover-cancelled') attempts.delete(event.targetId);
    else if (event.type === 'peer-down') this.#peerDown(attempts, event.registrarId);
    else if (event.type === 'takeover' && event.byId === registrar.engine.id)
      this.#won(registrar, event.targetId);
  }

  /** RFC 5353 section 3.5.1: a target that is heard of is not taken over. */
  #checkTargets(registrar: RegistrarProcess): void {
    const attempts = this.#attempts.get(registrar);
    if (attempts === undefined || attempts.size === 0) return;
    for (const { registrarId, state } of registrar.engine.peers()) {
      if (state === 'active' && attempts.has(registrarId)) {
        this.violated(`${registrar.name} has heard from ${registrarId}, but still takes it over`);
      }
    }
  }

  /** The winner drops the target before it announces the takeover. The others drop it when they get the announcement. */
  #peerDown(attempts: Map<number, Attempt>, registrarId: number): void {
    for (const { awaited } of attempts.values()) awaited.delete(registrarId);
    const attempt = attempts.get(registrarId);
    if (attempt !== undefined) this.#ending.set(registrarId, attempt);
    attempts.delete(registrarId);
  }

  #attempt({ engine }: RegistrarProcess, targetId: number): Attempt {
    const awaited = new Set<number>();
    for (const { registrarId, state } of engine.peers()) {
      if (registrarId !== targetId && (state === 'active' || state === 'suspect')) awaited.add(registrarId);
    }
    return { beganMs: this.world.clock.nowMs, awaited };
  }

  #won(registrar: RegistrarProcess, targetId: number): void {
    const attempts = this.#attemptsOf(registrar);
    const attempt = attempts.get(targetId) ?? this.#ending.get(targetId);
    attempts.delete(targetId);
    if (attempt === undefined) return this.violated(`${registrar.name} took over ${targetId} without asking`);
    const { takeoverRetryMs } = { ...defaultTimers, ...registrar.options.timers };
    const isGivenUp = this.world.clock.nowMs - attempt.beganMs >= givenUpAfter * takeoverRetryMs;
    if (attempt.awaited.size > 0 && !isGivenUp) {
      this.violated(
        `${registrar.name} took over ${targetId} without the acknowledgement of ${[...attempt.awaited].join()}`,
      );
    }
    const peers = registrar.engine.peers().filter(({ registrarId, state, roundTripTimeMs }) => {
      return registrarId !== targetId && state === 'active' && roundTripTimeMs !== undefined;
    });
    const told = this.#told.get(targetId) ?? 0;
    if (told < peers.length) {
      this.violated(`${registrar.name} took over ${targetId} and told ${told} of ${peers.length} peers`);
    }
  }

  #attemptsOf(process: WorldProcess): Map<number, Attempt> {
    let attempts = this.#attempts.get(process);
    if (attempts === undefined) this.#attempts.set(process, (attempts = new Map<number, Attempt>()));
    return attempts;
  }

  #registrar(by: WorldProcess): RegistrarProcess | undefined {
    const process = this.world.process(by.name);
    return process?.kind === 'registrar' ? process : undefined;
  }
}

/** An association is not lost in less, whatever happens to its path. */
const reachesForMs = 2_000;

/** An answer that is later than this does not come any more: its association is lost. */
const answeredWithinMs = 60_000;

/** A page that comes later than MAX-TIME-NO-RESPONSE (2.5 s, by a clock that is fast) is not waited for any more. */
const awaitedForMs = 2_400;

interface PageRequest {
  readonly atMs: number;
  /** The peer was down meanwhile. */
  isGivenUp: boolean;
}

/**
 * When a peer's handle table claims an element that this registrar owns and reaches, the one of the two with the higher identifier
 * tells everybody that it keeps it: else both would own it until the element registers again.
 */
export class ClaimsSettled extends Invariant {
  readonly name = 'claims-settled';
  /** By registrar and element: when the element last registered or acknowledged there. */
  readonly #heard = new WeakMap<WorldProcess, Map<string, number>>();
  /** By registrar and the peer's identifier: requests for pages that it has not got, the oldest first. */
  readonly #requested = new WeakMap<WorldProcess, Map<number, PageRequest[]>>();
  /** By element: when it last found a home. What it answered before came on another association. */
  readonly #homeSinceMs = new Map<string, number>();
  /** What the table that is being worked on claims, and this registrar must keep. */
  readonly #disputed = new Set<string>();

  override onAsapReceived(by: WorldProcess, _from: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'endpoint-keep-alive-ack') return;
    const heard = this.#heard.get(by) ?? new Map<string, number>();
    this.#heard.set(by, heard.set(elementKey(message.poolHandle, message.elementId), this.world.clock.nowMs));
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    const registrar = this.world.process(by.name);
    if (message.type !== 'handle-table-response' || registrar?.kind !== 'registrar') return;
    const { engine } = registrar;
    const { senderId } = message;
    const isAwaited = this.#isAwaited(by, senderId);
    if (!isAwaited || engine.phase !== 'serving' || engine.id < senderId) return;
    for (const { poolHandle, elements } of message.pools) {
      for (const { elementId, homeRegistrarId } of elements) {
        const isOwn = engine.handlespace.find(poolHandle, elementId)?.homeRegistrarId === engine.id;
        const key = elementKey(poolHandle, elementId);
        if (isOwn && homeRegistrarId === senderId && this.#reaches(registrar, key)) this.#disputed.add(key);
      }
    }
  }

  override onEnrpSent(by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    if (message.type === 'handle-table-request') this.#pageRequested(by, message.receiverId);
    if (message.type !== 'handle-update' || message.action !== 'add') return;
    this.#disputed.delete(elementKey(message.poolHandle, message.element.elementId));
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'peer-down')
      for (const request of this.#unanswered(by, event.registrarId)) request.isGivenUp = true;
    if (event.type !== 'home-found') return;
    const element = this.world.process(by.name);
    if (element?.kind !== 'element') return;
    const { elementId } = element.engine.state;
    this.#homeSinceMs.set(elementKey(element.options.pool, elementId), this.world.clock.nowMs);
  }

  #pageRequested(by: WorldProcess, peerId: number): void {
    const requested = this.#requested.get(by) ?? new Map<number, PageRequest[]>();
    const request = { atMs: this.world.clock.nowMs, isGivenUp: false };
    this.#requested.set(by, requested.set(peerId, [...this.#unanswered(by, peerId), request]));
  }

  /** Requests to the peer that may still be answered. */
  #unanswered(by: WorldProcess, peerId: number): PageRequest[] {
    const earliestMs = this.world.clock.nowMs - answeredWithinMs;
    return (this.#requested.get(by)?.get(peerId) ?? []).filter(({ atMs }) => atMs >= earliestMs);
  }

  /** With several requests, earlier ones were given up, and this may be the answer to one of those: the others stay in doubt. */
  #isAwaited(by: WorldProcess, peerId: number): boolean {
    const requests = this.#unanswered(by, peerId);
    const latest = requests.pop();
    this.#requested.get(by)?.set(peerId, requests);
    if (latest === undefined || latest.isGivenUp || requests.length > 0) return false;
    return this.world.clock.nowMs - latest.atMs <= awaitedForMs;
  }

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    if (this.#disputed.size === 0) return;
    const [key = ''] = this.#disputed;
    this.#disputed.clear();
    const hasPeers = registrar.engine.peers().some(({ roundTripTimeMs }) => roundTripTimeMs !== undefined);
    if (hasPeers)
      this.violated(`${registrar.name} reaches ${key}, and tells nobody when a lower peer claims it`);
  }

  /** The element has just answered here, lives, and has its home here. */
  #reaches(registrar: RegistrarProcess, key: string): boolean {
    const heardMs = this.#heard.get(registrar)?.get(key) ?? -Infinity;
    if (this.world.clock.nowMs - heardMs > reachesForMs) return false;
    if (heardMs < (this.#homeSinceMs.get(key) ?? -Infinity)) return false;
    return servingElements(this.world).some(({ elementId, engine, options }) => {
      const home = engine.state.home?.addresses ?? [];
      return (
        elementKey(options.pool, elementId) === key &&
        home.some((address) => registrar.node.addresses.includes(address))
      );
    });
  }
}
