// The library's handlers, clients and hooks in virtual time, with default timeouts, on servers that a supervisor restarts.
import { once } from 'node:events';
import { newCallClient, sealOf } from '@rserpool/testkit';
import { SteadyClock } from '@rserpool/pool-engine/internal';
import { PoolWorld } from '@rserpool/virtual-network';
import type { Host } from '@rserpool/pool-engine';
import { liveStream } from '../../../../packages/rpc/src/index.ts';
import type { Call, CallOptions, ClientHook } from '../../../../packages/rpc/src/index.ts';
import { runUntil, sleep } from '../step-world/async-clock.ts';
import { remoteObject, serviceOf, sessionOf } from '../step-world/library.ts';
import type { CallingPool } from '../step-world/library.ts';

type Method<Result> = (input?: number, options?: CallOptions) => Result;
export type Shop = Record<'work' | 'hang' | 'kill' | 'killInSteps', Method<Promise<unknown>>> &
  Record<'events' | 'yieldAndKill', Method<AsyncIterable<unknown>>> & { close(): Promise<void> };

interface Server {
  readonly host: Host;
  readonly onRun: (method: string) => void;
  readonly crash: () => Promise<never>;
}

function shopClass({ host, onRun, crash }: Server) {
  return class {
    async work(durationMs = 1_000): Promise<void> {
      onRun('work');
      await sleep(host, durationMs);
    }

    /** Ignores its cancellation. */
    hang(): Promise<never> {
      onRun('hang');
      return new Promise(() => undefined);
    }

    async kill(afterMs = 10): Promise<void> {
      await sleep(host, afterMs);
      await crash();
    }

    /** Records one more step at each server. */
    async killInSteps(_: undefined, call: Call): Promise<void> {
      for (let step = 1; step <= call.attempt; step++) await call.step(`step ${step}`, () => step);
      await call.step(`step ${call.attempt + 1}`, () => sleep(host, 10).then(crash));
    }

    async *events(_: undefined, call: Call): AsyncGenerator<string> {
      onRun('events');
      liveStream(call);
      yield 'snapshot';
      await once(call.signal, 'abort');
    }

    async *yieldAndKill(_: undefined, call: Call): AsyncGenerator<string> {
      liveStream(call);
      yield 'snapshot';
      await sleep(host, 50);
      await crash();
    }
  };
}

export interface PoolOptions {
  readonly seed?: number;
  readonly servers?: number;
  /** Infinity: never. */
  readonly restartMs?: number;
  /** For how long a server hangs before it exits, when a call kills it. Its clients notice the death only then. */
  readonly dyingMs?: number;
  /** If false, the servers serve an object. */
  readonly hasState?: boolean;
}

/** The code of its error, 'done', or 'open'. */
export interface Outcome {
  end: string;
}

interface Client {
  readonly pool: CallingPool;
  /** For calls without a session. */
  readonly direct: Shop;
  readonly session: () => Shop;
}

const registrars = ['r'];
const methods = ['work', 'hang', 'kill', 'killInSteps', 'events', 'yieldAndKill'];

export class PoisonedPool {
  readonly world: PoolWorld;
  readonly names: readonly string[];
  readonly runs: string[] = [];
  /** The servers that calls have killed, in order. */
  readonly victims: string[] = [];
  /** The server at which a handler has last started. */
  lastUsed = '';
  readonly #restartMs: number;
  readonly #dyingMs: number;
  readonly #hasState: boolean;
  #users = 0;

  constructor({ seed = 1, servers = 3, restartMs = 1_000, dyingMs = 0, hasState = true }: PoolOptions = {}) {
    this.world = new PoolWorld({ seed, fidelity: 'typed' });
    this.names = Array.from({ length: servers }, (_, index) => `e${index}`);
    this.#restartMs = restartMs;
    this.#dyingMs = dyingMs;
    this.#hasState = hasState;
    this.world.startRegistrar('r', { registrarId: 1, peers: [] });
    for (const name of this.names) this.start(name);
    this.world.clock.runFor(2_000);
  }

  /** The servers that no call has ever killed. */
  get untouched(): string[] {
    return this.names.filter((name) => !this.victims.includes(name));
  }

  start(name: string): void {
    const crash = (): Promise<never> => {
      if (this.world.process(name) === element) this.victims.push(name);
      this.#die(name);
      return new Promise(() => undefined);
    };
    const onRun = (method: string): void => {
      this.runs.push(method);
      this.lastUsed = name;
    };
    const elementId = this.world.clock.randomStream('identifiers').nextUint32();
    const element = this.world.startElement(name, {
      ...{ pool: 'shop', elementId, registrars, seal: sealOf(this.world) },
      service: (context) => {
        const Class = shopClass({ host: context.host, onRun, crash });
        const served = this.#hasState ? Class : new Class();
        const identity = { elementId: elementId, steadyClock: new SteadyClock(context.host) };
        return serviceOf({ onSealed: () => undefined }, { ...context, identity }, served, { methods });
      },
    });
  }

  kill(name: string): void {
    if (this.world.process(name) === undefined) return;
    this.world.kill(name, 'process');
    if (this.#restartMs < Infinity) this.world.clock.setTimer(this.#restartMs, () => this.start(name));
  }

  #die(name: string): void {
    if (this.#dyingMs === 0) {
      this.kill(name);
      return;
    }
    this.world.suspend(name);
    this.world.clock.setTimer(this.#dyingMs, () => this.kill(name));
  }

  drain(name: string): void {
    const element = this.world.process(name);
    if (element?.kind === 'element') element.drain();
  }

  /** A client in a process of its own. */
  connect(hooks?: readonly ClientHook[]): Client {
    const user = this.world.startUser(`u${this.#users++}`, { registrars, staleCacheMs: 1_000 });
    const parts: Partial<Record<keyof CallingPool, unknown>> = {
      name: 'shop',
      host: user.host,
      timers: globalThis, // `runUntil` makes them virtual
      timeoutMs: 10_000,
      hooks,
      waitingHooks: new Set(),
      client: newCallClient(user, 'shop', { silenceTimeoutMs: 5_000 }),
      obstacleOf: ({ obstacle }: { obstacle?: string }) => obstacle,
    };
    const pool = parts as CallingPool; // the rest of it opens sockets
    const direct = remoteObject({ pool, session: undefined }) as Shop;
    return { pool, direct, session: () => remoteObject(sessionOf(pool, undefined)) as Shop };
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.world.clock, durationMs);
  }

  /** Runs a scene in virtual time. @throws if it takes more than ten minutes */
  async play<Result>(scene: () => Promise<Result>): Promise<Result> {
    const { clock } = this.world;
    let isOver = false;
    const result = this.sleep(0).then(scene);
    const end = (): void => void (isOver = true);
    result.then(end, end);
    const nowMs = (): number => clock.nowMs;
    if (!(await runUntil(clock, () => isOver, 600_000, nowMs, false))) throw new Error('the scene hangs');
    return result;
  }
}

export function endOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'done',
    (thrown: unknown) => (thrown as { code?: string }).code ?? String(thrown),
  );
}

export async function readAll(stream: AsyncIterable<unknown>): Promise<unknown[]> {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}

export function watch(call: Promise<unknown>): Outcome {
  const outcome = { end: 'open' };
  void endOf(call).then((end) => (outcome.end = end));
  return outcome;
}

export const retrying: ClientHook = (_, next) => next().catch(next).catch(next);
