import { get } from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { nextTurn } from '@rserpool/runtime';
import { VirtualClock } from '@rserpool/virtual-network';
import { onTestFinished } from 'vitest';
import { NodeHost } from '../src/network/node-host.ts';
import type { PoolElement, RSerPoolError, ServedSession, Session, SessionOptions } from '../src/index.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

const stepMs = 10;
/** Of one database. */
export const queriesPerSecond = 25;

let clock = new VirtualClock(1);

/** Puts the timers of all components on a virtual clock. Vitest's fake timers are too slow for thousands of them. */
function useVirtualClock(): void {
  clock = new VirtualClock(1);
  const { prototype } = NodeHost;
  const realHost = Object.getPrototypeOf(prototype) as NodeHost;
  prototype.nowMs = () => clock.nowMs;
  prototype.setTimer = function (delayMs, onExpiry) {
    const isReal = delayMs <= 0 || delayMs === Infinity;
    return isReal ? realHost.setTimer.call(this, delayMs, onExpiry) : clock.setTimer(delayMs, onExpiry);
  };
  onTestFinished(() => {
    Reflect.deleteProperty(prototype, 'nowMs');
    Reflect.deleteProperty(prototype, 'setTimer');
  });
}

export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => clock.setTimer(ms, resolve));
}

/** Time passes while the event loop stands still. Clients go on making requests, as if they had a process of their own. */
export function compute(ms: number): void {
  clock.runFor(ms);
}

/** Five connections and 200 ms for a query. As in most drivers, a waiting query cannot be cancelled. */
export function newDatabase(): () => Promise<void> {
  let freeCount = 5;
  const waiting: (() => void)[] = [];
  return async () => {
    if (freeCount > 0) freeCount--;
    else await new Promise<void>((resolve) => waiting.push(resolve));
    await delay(200);
    const next = waiting.shift();
    if (next === undefined) freeCount++;
    else next();
  };
}

/** Moves the virtual clock in steps, between which the real sockets deliver what was sent. */
export async function pass(ms: number): Promise<void> {
  for (const endMs = clock.nowMs + ms; clock.nowMs < endMs;) {
    const beforeMs = clock.nowMs;
    for (let turn = 0; turn < 4 && clock.nowMs < endMs; turn++) await nextTurn();
    if (clock.nowMs === beforeMs) clock.runFor(stepMs);
  }
}

/** Moves the clock until the promise has settled. */
export async function passUntil<T>(promise: Promise<T>): Promise<T> {
  const progress = { isSettled: false };
  void Promise.allSettled([promise]).then(() => (progress.isSettled = true));
  while (!progress.isSettled) await pass(stepMs);
  return promise;
}

export interface Outcome {
  readonly text: string;
  /** 'ok', or the code of the error. */
  code: string;
  tookMs: number;
  reply?: string;
}

export type Serve = (session: ServedSession, query: () => Promise<void>) => Promise<void>;

interface PoolShape {
  readonly commits: boolean;
  readonly serverCount?: number;
  /** Default: one query for each message, which is then echoed. */
  readonly serve?: Serve;
}

/** Servers with a database each, and a client, in virtual time. */
export class ModelPool {
  readonly servers: PoolElement[] = [];
  /** The messages that the default `serve` has got. */
  readonly seen = new Set<string>();
  readonly #shape: PoolShape;
  readonly #registrar: Awaited<ReturnType<typeof startRegistrar>>;
  readonly #user: ReturnType<typeof newUser>;
  #requestCount = 0;

  private constructor(shape: PoolShape, registrar: Awaited<ReturnType<typeof startRegistrar>>) {
    this.#shape = shape;
    this.#registrar = registrar;
    this.#user = newUser([registrar], { log: () => undefined });
  }

  static async start(shape: PoolShape): Promise<ModelPool> {
    useVirtualClock();
    const ticks: { timer?: NodeJS.Timeout } = {};
    onTestFinished(() => clearInterval(ticks.timer));
    const pool = new ModelPool(shape, await startRegistrar());
    for (let index = 0; index < (shape.serverCount ?? 1); index++) await pool.addServer();
    // The cleanup runs in reverse order, and needs a clock that moves.
    onTestFinished(() => {
      ticks.timer = setInterval(() => clock.runFor(stepMs), 1);
    });
    return pool;
  }

  async addServer(): Promise<void> {
    const { commits, serve = this.#echo } = this.#shape;
    const query = newDatabase();
    const started = startElement([this.#registrar], {
      commits,
      probes: '127.0.0.1:0',
      log: () => undefined,
      serve: (session) => serve(session, query),
    });
    this.servers.push(await passUntil(started));
  }

  open(options: SessionOptions = {}): Promise<Session> {
    return this.#user.openSession('TestPool', { commits: this.#shape.commits, ...options });
  }

  async openMany(count: number, options: SessionOptions = {}): Promise<Session[]> {
    const sessions: Session[] = [];
    while (sessions.length < count) {
      const length = Math.min(50, count - sessions.length);
      sessions.push(...(await passUntil(Promise.all(Array.from({ length }, () => this.open(options))))));
    }
    return sessions;
  }

  /** Makes requests at a fixed rate, whatever has become of earlier ones. The outcomes fill in as time passes. */
  async offer(
    perSecond: number,
    seconds: number,
    request: (text: string, index: number) => Promise<{ text(): string }>,
  ): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    const makeRequest = (): void => {
      const index = this.#requestCount++;
      const outcome: Outcome = { text: `request ${index}`, code: 'pending', tookMs: 0 };
      const startMs = clock.nowMs;
      outcomes.push(outcome);
      void request(outcome.text, index)
        .then(
          (reply) => Object.assign(outcome, { code: 'ok', reply: reply.text() }),
          (thrown: unknown) => (outcome.code = (thrown as RSerPoolError).code),
        )
        .then(() => (outcome.tookMs = clock.nowMs - startMs));
    };
    for (let count = 0; count < perSecond * seconds; count++)
      clock.setTimer((count * 1_000) / perSecond, makeRequest);
    await pass(seconds * 1_000);
    return outcomes;
  }

  /** A metric of the first server. @param series its name without the prefix, and any one label */
  async metric(series: string): Promise<number> {
    const url = `http://${this.servers[0]?.probesAddress}/metrics`;
    const page = await new Promise<string>((resolve, reject) => {
      get(url, { agent: false }, (response) => resolve(textOf(response))).on('error', reject);
    });
    const [name = '', label = ''] = series.split(/[{}]/);
    const line = page
      .split('\n')
      .find((each) => each.startsWith(`rserpool_server_${name}`) && each.includes(label));
    return Number(line?.split(' ').at(-1));
  }

  readonly #echo: Serve = async (session, query) => {
    for await (const message of session) {
      this.seen.add(message.text());
      await query();
      if (this.#shape.commits) await session.commit(message, { reply: message.data });
      else await session.send(message.data);
    }
  };
}

export function countOf(outcomes: readonly Outcome[], code: string): number {
  return outcomes.filter((outcome) => outcome.code === code).length;
}
