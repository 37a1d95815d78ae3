import type { Association, SessionClosed } from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import type { CommitSessionOptions } from '@rserpool/pool-engine/internal';
import type { PoolWorld } from '@rserpool/virtual-network';
import { poolHandle } from '@rserpool/wire';
import { registrars, startRegistrars } from '../call-world/server-faults.ts';
import { jsonBytes, poisonService } from './poison-service.ts';
import type { Order } from './poison-service.ts';

const pool = 'orders';

/** A session with commits, from a client of its own. */
export interface OrderSession {
  readonly engine: CommitSessionEngine;
  /** Undefined while the session is open. */
  closed: SessionClosed | undefined;
  finishedJobCount: number;
  send(...orders: readonly Order[]): void;
  /** Ends its connections, and leaves the servers running. */
  breakConnections(): void;
  /** Its client reaches nobody for this time. */
  loseNetwork(durationMs: number): void;
}

/** Servers that their sessions can crash, under a supervisor. A restarted server has a new identifier. */
export class PoisonPool {
  readonly world: PoolWorld;
  /** The servers that sessions have crashed. */
  crashCount = 0;
  readonly #restartMs: number;
  /** The names of the running servers, by identifier. */
  readonly #running = new Map<number, string>();
  readonly #names: readonly string[];
  #lastElementId = 100;
  #userCount = 0;

  /** @param restartMs Infinity without a supervisor */
  constructor(world: PoolWorld, serverCount: number, restartMs: number) {
    this.world = world;
    this.#restartMs = restartMs;
    startRegistrars(world);
    this.#names = Array.from({ length: serverCount }, (_, index) => `e${index + 1}`);
    for (const name of this.#names) this.#start(name);
    world.clock.runFor(1_000);
  }

  get elementIds(): number[] {
    return [...this.#running.keys()];
  }

  open(options: Partial<CommitSessionOptions> = {}): OrderSession {
    const { world } = this;
    const name = `u${++this.#userCount}`;
    const user = world.startUser(name, { registrars });
    const ignore = (): void => undefined;
    const connect = user.newConnector();
    const associations: Association[] = [];
    const engine = new CommitSessionEngine(
      {
        host: user.host,
        poolHandle: poolHandle(pool),
        selector: user.engine,
        connectElement: (remote, handler) => {
          const association = connect(remote, handler);
          associations.push(association);
          return association;
        },
        ...options,
      },
      {
        onMessage: () => session.finishedJobCount++,
        onClosed: (event) => (session.closed = event),
        onOpen: ignore,
        onFailover: ignore,
        onResumed: ignore,
        onCookie: ignore,
        onCookieRejected: ignore,
        onWritable: ignore,
      },
    );
    const session: OrderSession = {
      engine,
      closed: undefined,
      finishedJobCount: 0,
      breakConnections: () => {
        for (const association of associations.splice(0)) association.abort();
      },
      loseNetwork: (durationMs) => {
        const others = [...registrars, ...this.#names];
        for (const other of others) world.cut(name, other);
        world.clock.setTimer(durationMs, () => {
          for (const other of others) world.heal(name, other);
        });
      },
      send: (...orders) => {
        for (const order of orders)
          engine.send({ payloadProtocolId: 0, streamId: 0, data: jsonBytes(order) });
      },
    };
    engine.open();
    return session;
  }

  kill(elementId: number | undefined): void {
    const name = this.#running.get(elementId ?? 0);
    if (elementId === undefined || name === undefined) return;
    this.#running.delete(elementId);
    this.world.kill(name);
    if (this.#restartMs !== Infinity) this.world.clock.setTimer(this.#restartMs, () => this.#start(name));
  }

  /** As SIGTERM does. */
  drain(elementId: number): void {
    const element = this.world.process(this.#running.get(elementId) ?? '');
    if (element?.kind === 'element') element.drain();
    this.world.clock.setTimer(500, () => this.kill(elementId));
  }

  #start(name: string): void {
    const elementId = ++this.#lastElementId;
    this.#running.set(elementId, name);
    const crash = (): void => void this.world.clock.setTimer(0, () => this.#onCrash(elementId));
    this.world.startElement(name, {
      pool,
      registrars,
      elementId,
      service: (context) => poisonService(context, crash),
    });
  }

  #onCrash(elementId: number): void {
    if (!this.#running.has(elementId)) return;
    this.crashCount++;
    this.kill(elementId);
    if (this.#running.size === 0)
      this.world.violation('one-server-is-spared', `crash ${this.crashCount} has emptied the pool`);
  }
}
