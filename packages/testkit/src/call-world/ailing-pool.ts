import type { CallClient, CallLimits, CallOutcome, CallSession } from '@rserpool/rpc-engine';
import type { Policy } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import { Draw } from '../mixed-world/draw.ts';
import { AilingServer } from './ailing-server.ts';
import type { Condition } from './ailing-server.ts';
import { newCallClient } from './new-call-client.ts';

const [pool, registrars] = ['ailing', ['r']];

export interface AilingPoolOptions {
  readonly servers?: number;
  readonly limits?: (index: number) => Partial<CallLimits>;
  /** The program has named the policy 'priority', which selects the servers in their order. */
  readonly hasPriorities?: boolean;
  /** The client prefers a label that only the first server has. */
  readonly prefersFirst?: boolean;
}

/** What a caller has seen of a call. */
export interface Outcome {
  /** Since the start of its traffic. */
  readonly atMs: number;
  tookMs: number;
  sends: number;
  /** Undefined if the call has failed. */
  server?: unknown;
}

/** A client with the library's default timers, and servers `e0`, `e1` … of which the first looks the least busy. */
export class AilingPool {
  readonly world: PoolWorld;
  readonly draw: Draw;
  readonly client: CallClient;
  timeoutMs = 10_000;
  readonly #conditions: Condition[] = [];
  readonly #servers: AilingServer[] = [];
  readonly #nowMs: () => number;

  constructor(
    seed: number,
    { servers = 4, limits, hasPriorities = false, prefersFirst = false }: AilingPoolOptions = {},
  ) {
    const world = new PoolWorld({
      seed,
      fidelity: 'typed',
      network: { failureDetectionMs: 14_000, connectTimeoutMs: 60_000 },
    });
    this.world = world;
    this.draw = new Draw(world.clock.randomStream('ailments'));
    world.startRegistrar('r', { registrarId: 1, peers: [] });
    const isRandom = this.draw.chance(0.5);
    for (let index = 0; index < servers; index++) {
      const [name, load] = [`e${index}`, index === 0 ? 0 : 2 ** 30];
      const condition = { workMs: () => 100, failure: () => undefined, connections: Infinity };
      const usual: Policy = isRandom
        ? { name: 'randomized-least-used', load }
        : { name: 'least-used-degradation', load, degradation: 400 };
      const options = {
        name,
        condition,
        limits: limits?.(index) ?? {},
        invitesComparison: !hasPriorities,
      };
      this.#conditions.push(condition);
      world.startElement(name, {
        ...{ pool, registrars, elementId: index + 1, description: { labels: { name } } },
        policy: hasPriorities ? { name: 'priority', priority: servers - index } : usual,
        service: (context) => (this.#servers[index] = new AilingServer(context, options)),
      });
    }
    const selector = { required: {}, preferred: { name: 'e0' } };
    const user = world.startUser('u', { registrars, staleCacheMs: 1_000, ...(prefersFirst && { selector }) });
    this.client = newCallClient(user, pool, { silenceTimeoutMs: 5_000 });
    this.#nowMs = () => user.host.nowMs();
    world.clock.runFor(3_000);
  }

  set(which: 'first' | 'all', change: Partial<Condition>): void {
    for (const condition of which === 'all' ? this.#conditions : this.#conditions.slice(0, 1))
      Object.assign(condition, change);
  }

  handOverAll(): void {
    for (const server of this.#servers) server.handOverAll();
  }

  /** Begins calls at random times, whether or not earlier ones have ended. The last outcomes are complete after {@link settle}. */
  traffic(perSecond: number, seconds: number): Outcome[] {
    const outcomes: Outcome[] = [];
    for (let atMs = 0; atMs < seconds * 1_000;) {
      const pauseMs = this.draw.between(0, 2_000 / perSecond);
      outcomes.push(this.call(this.client, atMs));
      this.world.clock.runFor(pauseMs);
      atMs += pauseMs;
    }
    return outcomes;
  }

  /** Makes each call when the last one has ended. */
  inTurn(count: number, target: CallClient | CallSession = this.client): Outcome[] {
    return Array.from({ length: count }, () => {
      const outcome = this.call(target);
      while (outcome.tookMs === Infinity) this.world.clock.runFor(20);
      return outcome;
    });
  }

  call(target: CallClient | CallSession = this.client, atMs = 0): Outcome {
    const outcome: Outcome = { atMs, tookMs: Infinity, sends: 0 };
    const startMs = this.#nowMs();
    const timer = this.world.clock.setTimer(this.timeoutMs, () => {
      outcome.tookMs = this.timeoutMs;
      call.cancel();
    });
    const onEnd = (end: CallOutcome): void => {
      if (outcome.tookMs < Infinity) return;
      timer.cancel();
      outcome.tookMs = this.#nowMs() - startMs;
      if ('result' in end) outcome.server = end.result;
    };
    const call = target.call(
      { method: 'work', deadlineMs: startMs + this.timeoutMs },
      { onAttempt: () => outcome.sends++, onEnd },
    );
    return outcome;
  }

  settle(): void {
    this.world.clock.runFor(this.timeoutMs);
  }

  /** @throws WorldViolation unless the average of the measure lies within the bounds */
  expect(
    invariant: string,
    outcomes: readonly Outcome[],
    measure: (outcome: Outcome) => boolean | number,
    least: number,
    most: number,
  ): void {
    const mean = outcomes.reduce((sum, outcome) => sum + Number(measure(outcome)), 0) / outcomes.length;
    if (!(mean >= least && mean <= most))
      this.world.violation(
        invariant,
        `${mean.toFixed(3)} over ${outcomes.length} calls, expected ${least} to ${most}`,
      );
  }
}
