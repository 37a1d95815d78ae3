import { CallClient, encodeValue } from '@rserpool/rpc-engine';
import type { CallOutcome, CallSession } from '@rserpool/rpc-engine';
import type { Association, ElementConnector, FailoverCompleted } from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import { sealOf } from '../mixed-world/mixed-world.ts';
import { PausingServer } from './pausing-server.ts';
import type { Counted } from './pausing-server.ts';

const [pool, registrars] = ['pausing', ['r']];
/** That of TCP with the library's defaults. */
const failureDetectionMs = 14_000;
const silenceTimeoutMs = 5_000;

export interface PausingPoolOptions {
  readonly servers?: number;
  readonly invitesComparison?: boolean;
}

/** What a caller has seen of a call. */
export interface TimedCall {
  /** Infinity while the call is open. */
  tookMs: number;
  result?: Counted;
  /** The code with which it has failed. */
  failure?: string;
}

/** The first one seals. */
export type KeyNumbers = readonly [number, ...number[]];

/** A client `u` with the library's default timers, whose connections are counted, and servers `e0`, `e1` … of a class. */
export class PausingPool {
  readonly world: PoolWorld;
  readonly servers: readonly string[];
  readonly client: CallClient;
  readonly failovers: FailoverCompleted[] = [];
  /** All that the client has ever opened. */
  connectionsOpened = 0;
  readonly #connections = new Set<Association>();
  readonly #invitesComparison: boolean;
  #lastElementId = 0;
  #newClients = 0;

  constructor(seed: number, { servers = 4, invitesComparison = true }: PausingPoolOptions = {}) {
    this.world = new PoolWorld({
      seed,
      network: { failureDetectionMs, connectTimeoutMs: 10_000, delay: { kind: 'constant', delayMs: 2 } },
    });
    this.servers = Array.from({ length: servers }, (_, index) => `e${index}`);
    this.#invitesComparison = invitesComparison;
    this.world.startRegistrar('r', { registrarId: 1, peers: [] });
    for (const name of this.servers) this.start(name, [1]);
    this.pause(3_000);
    this.client = this.#clientAt('u', (connect) => this.#counting(connect), this.failovers);
  }

  /** The servers to which the client has a connection. */
  get connected(): string[] {
    return [...this.#connections].map(({ remote }) => this.world.nameOf(remote.addresses[0] ?? ''));
  }

  /** What the client and the servers have logged of failovers, and all their warnings. */
  get complaints(): string[] {
    return this.world.network.logEntries
      .filter(({ level, event }) => event === 'failover' || level === 'warn' || level === 'error')
      .map(({ event }) => event);
  }

  start(name: string, [sealingKey, ...otherKeys]: KeyNumbers): void {
    const keyOf = (number: number) => ({ fingerprint: `key ${number}`, seal: sealOf(this.world, number) });
    const keys = [keyOf(sealingKey), ...otherKeys.map(keyOf)] as const;
    const options = { name, keys, invitesComparison: this.#invitesComparison };
    this.world.startElement(name, {
      ...{ pool, registrars, elementId: ++this.#lastElementId },
      service: (context) => new PausingServer(context, options),
    });
  }

  drain(name: string): void {
    const element = this.world.process(name);
    if (element?.kind === 'element') element.drain();
    this.pause(2_500);
    this.world.kill(name);
  }

  /** One server after the other leaves, and returns with these keys. */
  deploy(keys: KeyNumbers, order = this.servers): void {
    for (const name of order) {
      this.drain(name);
      this.start(name, keys);
      this.pause(500);
    }
  }

  /** A NAT silently drops what the client sends on its present connections to servers, until heartbeats find that out. */
  forgetConnections(): void {
    for (const connection of this.#connections) {
      Object.assign(connection, { send: () => true, close: () => undefined });
      this.world.clock.setTimer(failureDetectionMs, () => connection.abort());
    }
  }

  pause(durationMs: number): void {
    this.world.clock.runFor(durationMs);
  }

  /** Begins a call, which takes its server this long. */
  begin(session: CallSession, method: 'add' | 'pay' = 'add', workMs = 0): TimedCall {
    const { clock } = this.world;
    const call: TimedCall = { tookMs: Infinity };
    const startMs = clock.nowMs;
    const onEnd = (end: CallOutcome): void => {
      call.tookMs = clock.nowMs - startMs;
      if ('result' in end) call.result = end.result as Counted;
      if ('failure' in end) call.failure = end.failure.code;
    };
    session.call({ method, input: encodeValue(workMs) }, { onEnd });
    return call;
  }

  /** Makes a call, and waits for its end. */
  call(session: CallSession = this.client.session(), method: 'add' | 'pay' = 'add'): TimedCall {
    const call = this.begin(session, method);
    this.finish([call]);
    return call;
  }

  finish(calls: readonly TimedCall[]): void {
    if (!this.world.clock.runUntil(() => calls.every(({ tookMs }) => tookMs < Infinity), 60_000))
      this.world.violation('calls-end', 'a call is still open after a minute');
  }

  /** Opens sessions until each server has one. @returns them by their servers */
  visitAll(): Map<string, CallSession> {
    const sessions = new Map<string, CallSession>();
    while (sessions.size < this.servers.length) {
      const session = this.client.session();
      sessions.set(this.call(session).result?.server ?? '', session);
    }
    return sessions;
  }

  /** Starts so many new clients that the registrar proposes each server to one, and begins their first calls. */
  beginAtNewClients(): TimedCall[] {
    return this.servers.map(() =>
      this.begin(this.#clientAt(`new${++this.#newClients}`, (connect) => connect, []).session()),
    );
  }

  #clientAt(
    name: string,
    wrap: (connect: ElementConnector) => ElementConnector,
    failovers: FailoverCompleted[],
  ): CallClient {
    const user = this.world.startUser(name, { registrars, staleCacheMs: 1_000 });
    return new CallClient({
      ...{ host: user.host, poolHandle: poolHandle(pool), selector: user.engine, silenceTimeoutMs },
      connectElement: wrap(user.newConnector()),
      onFailover: (event) => failovers.push(event),
    });
  }

  #counting(connect: ElementConnector): ElementConnector {
    return (remote, handler) => {
      const connection = connect(remote, {
        onUp: () => handler.onUp(),
        onMessage: (message) => handler.onMessage(message),
        onWritable: () => handler.onWritable(),
        onDown: (...ending) => {
          this.#connections.delete(connection);
          handler.onDown(...ending);
        },
      });
      this.connectionsOpened++;
      this.#connections.add(connection);
      return connection;
    };
  }
}
