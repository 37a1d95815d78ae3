import { SealedCookies } from '@rserpool/pool-engine';
import type { CookieCrypto, CookieSeal } from '@rserpool/pool-engine';
import { PoolWorld, RandomStream } from '@rserpool/virtual-network';
import type { ElementProcess, RegistrarProcess, UserProcessOptions } from '@rserpool/virtual-network';
import { Draw } from './draw.ts';
import { drawClock, drawPlan } from './mixed-plan.ts';
import type { MixedPlan, PoolPlan } from './mixed-plan.ts';
import { MixedUsers } from './mixed-users.ts';

export const startingMs = 10_000;

/** How often applications look whether a registration was rejected for good. */
export const correctionMs = 5_000;

/** The hosts of a world, and how to start what runs on them. */
export class MixedWorld {
  readonly plan: MixedPlan;
  readonly world: PoolWorld;
  readonly draw: Draw;
  readonly users: MixedUsers;
  readonly registrarHosts: readonly string[];
  readonly elementHosts: readonly string[];
  readonly #pools = new Map<string, PoolPlan>();
  readonly #seal: CookieSeal | undefined;
  /** Everything is being stopped: applications do nothing any more. */
  isEnding = false;
  #nextId = 1;

  /** @param change replaces parts of the drawn plan */
  constructor(seed: number, change: Partial<MixedPlan> = {}) {
    this.draw = new Draw(new RandomStream(seed, 'mixed world'));
    this.plan = { ...drawPlan(this.draw), ...change };
    const { fidelity, network, multihomed, quality, registrars, elements, users, pools, sealed } = this.plan;
    this.world = new PoolWorld({ seed, fidelity, network });
    this.world.network.setDefaultLink(quality);
    this.registrarHosts = this.#hosts('r', registrars, multihomed);
    this.elementHosts = this.#hosts('e', elements, multihomed);
    this.users = new MixedUsers(this, this.#hosts('u', users, multihomed));
    for (const host of this.elementHosts) {
      const pool = this.draw.pick(pools);
      if (pool !== undefined) this.#pools.set(host, pool);
    }
    this.#seal = sealed ? sealOf(this.world) : undefined;
  }

  /** Pools that have a host for an element. */
  get pools(): readonly string[] {
    return [...new Set(Array.from(this.#pools.values(), ({ name }) => name))];
  }

  /** The pool of the elements on a host, if it has any. */
  poolOf(host: string): string | undefined {
    return this.#pools.get(host)?.name;
  }

  get hosts(): readonly string[] {
    return [...this.registrarHosts, ...this.elementHosts, ...this.users.hosts];
  }

  /** Registrars, elements and users start one after the other, within {@link startingMs}. */
  start(): void {
    const { draw, users } = this;
    const { clock } = this.world;
    for (const host of this.registrarHosts) {
      clock.setTimer(draw.between(0, startingMs / 4), () => this.startRegistrar(host));
    }
    for (const host of this.elementHosts) {
      clock.setTimer(draw.between(0, startingMs), () => this.startElement(host));
    }
    for (const host of users.hosts) {
      clock.setTimer(draw.between(0, startingMs), () => users.start(host));
    }
  }

  /** @param registrarId of an earlier process; default: a new one */
  startRegistrar(host: string, registrarId = this.#newId()): RegistrarProcess {
    const { limits, multicast, takeoverSuggestions, usesNames } = this.plan;
    return this.world.startRegistrar(host, {
      registrarId,
      peers: multicast ? [] : this.registrarHosts,
      usesNames,
      multicast,
      limits,
      takeoverSuggestions,
      ...drawClock(this.draw, this.plan),
    });
  }

  /** @param elementId of an earlier process; default: its engine draws one */
  startElement(host: string, elementId?: number): ElementProcess {
    const pool = this.#pools.get(host);
    if (pool === undefined) throw new Error(`mixed world: no pool for ${host}`);
    const element = this.world.startElement(host, {
      ...this.plan.element,
      ...pool.service,
      pool: pool.name,
      policy: pool.policy(this.draw),
      ...this.registrarsToKnow(),
      ...(elementId === undefined ? {} : { elementId }),
      ...(this.#seal === undefined ? {} : { seal: this.#seal }),
      ...drawClock(this.draw, this.plan),
    });
    if (this.plan.mangling > 0) this.#correctLater(element);
    return element;
  }

  /** A registration that was spoilt may be rejected for good: then the application corrects it, by registering as before. */
  #correctLater(element: ElementProcess): void {
    element.host.setTimer(correctionMs, () => {
      const { phase, policy } = element.engine.state;
      if (phase === 'rejected') element.engine.updatePolicy(policy);
      if (!this.isEnding) this.#correctLater(element);
    });
  }

  /** How an element or a user finds registrars: all, some, or none are configured, and then it hears announces. */
  registrarsToKnow(): Pick<UserProcessOptions, 'registrars' | 'hearsAnnounces' | 'usesNames'> {
    const { draw, registrarHosts } = this;
    const { usesNames } = this.plan;
    const count = draw.oneOf(registrarHosts.length, registrarHosts.length, 1, 0);
    const hearsAnnounces = count < registrarHosts.length || draw.chance(0.1);
    return { registrars: draw.some(registrarHosts, count), hearsAnnounces, usesNames };
  }

  #newId(): number {
    const random = this.draw.integer(0, 0xff_ffff);
    return random * 0x100 + (this.#nextId++ % 0x100) + 1;
  }

  #hosts(kind: string, count: number, multihomed: boolean): string[] {
    return Array.from({ length: count }, (_, index) => {
      const name = `${kind}${index + 1}`;
      const subnet = { r: 1, e: 2, u: 3 }[kind] ?? 4;
      const second = multihomed && this.draw.chance(0.5) ? [`10.1.${subnet}.${index + 1}`] : [];
      const shared = this.plan.dockered ? ['172.17.0.1'] : [];
      this.world.addHost(name, [`10.0.${subnet}.${index + 1}`, ...second], shared);
      return name;
    });
  }
}

function checksum(lengthBytes: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const stream = new RandomStream(0, parts.map((part) => String.fromCharCode(...part)).join(''));
  return new Uint8Array(Uint32Array.from({ length: lengthBytes / 4 }, () => stream.nextUint32()).buffer);
}

const tagBytes = 16;

/** Nobody reads or forges cookies here, and browsers have no cryptography without promises: a checksum finds spoilt ones too. */
const worldCrypto: CookieCrypto = {
  hmacSha256: (key, data) => checksum(32, key, data),
  equal: (left, right) => left.length === right.length && left.every((byte, at) => byte === right[at]),
  randomBytes: (lengthBytes) => new Uint8Array(lengthBytes),
  encryptAes256Gcm: (key, _nonce, additionalData, state) =>
    Uint8Array.of(...state, ...checksum(tagBytes, key, additionalData, state)),
  decryptAes256Gcm: (key, _nonce, additionalData, sealed) => {
    const state = sealed.slice(0, -tagBytes);
    const tag = checksum(tagBytes, key, additionalData, state);
    return worldCrypto.equal(tag, sealed.subarray(-tagBytes)) ? state : undefined;
  },
};

/** Sealed cookies; their clock is the world's. */
export function sealOf({ clock }: PoolWorld, key = 1): CookieSeal {
  return new SealedCookies({
    crypto: worldCrypto,
    keys: new Map([[1, new Uint8Array(32).fill(key)]]),
    sealingKeyId: 1,
    wallClockMs: () => Math.floor(clock.nowMs),
  });
}
