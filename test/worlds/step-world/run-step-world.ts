import { sealOf } from '@rserpool/testkit';
import { PoolWorld } from '@rserpool/world';
import { runUntil } from './async-clock.ts';
import { Books } from './books.ts';
import { Customer, watchCalls } from './customer.ts';
import { drainTimeoutMs, poolOf, serviceOf } from './library.ts';
import type { Call } from './library.ts';
import { drawProgram } from './program.ts';
import { drawRuleSet, hasRpc, ruleMixOf } from './rule-sets.ts';
import { bankOf, shopClass, shopObject } from './shop.ts';
import { StepJob } from './step-job.ts';
import { payInstalments, readCounted, tipFromToken } from './stepless-jobs.ts';

export interface StepWorldResult {
  readonly counts: Readonly<Record<string, number>>;
  /** The same for two runs that were alike. */
  readonly digest: string;
}

const registrars = ['r1'];
const servers = ['e1', 'e2', 'e3'] as const;
const users = ['u1', 'u2'] as const;
/** After the faults, all jobs must end in this time. */
const settlingMs = 120_000;
/** Longer than any step. */
const unwindingMs = 10_000;
/** Longer than `rserpool/rpc` trusts an idempotency key by default. */
const longPauseMs = 25 * 3_600_000;

/**
 * The library's handlers and clients run drawn programs, while servers die, freeze, drain, are cut off and come back in another version.
 * Every third world serves an object, and every second is `strict`. The other classes also have checkpoints. In three of five
 * worlds, steps have options, handlers have bugs, and most servers unwind. In four of seven, servers or clients follow the rules of
 * `rserpool/rpc`, and handlers make the mistakes on which the rules differ.
 * @param seconds virtual time with faults
 * @param print for a trace
 * @throws WorldViolation when a promise is broken
 */
export function runStepWorld(
  seed: number,
  seconds: number,
  print?: (line: string) => void,
): Promise<StepWorldResult> {
  return new StepWorld(seed, print).run(seconds * 1_000);
}

class StepWorld {
  readonly #world: PoolWorld;
  readonly #books: Books;
  readonly #hasState: boolean;
  /** Whether all servers are. */
  readonly #isStrict: boolean;
  readonly #usesOptions: boolean;

  constructor(seed: number, print: ((line: string) => void) | undefined) {
    const network = { failureDetectionMs: 1_500, connectTimeoutMs: 400 };
    const world = (this.#world = new PoolWorld({ seed, fidelity: 'typed', network }));
    const books = (this.#books = new Books(world, ruleMixOf(seed), print));
    this.#hasState = seed % 3 !== 0;
    this.#isStrict = seed % 2 === 0 || books.mix.servers === 'rpc';
    this.#usesOptions = seed % 5 < 3;
    world.startRegistrar('r1', { registrarId: 1, peers: [] });
    world.startElement('bank', {
      ...{ pool: 'bank', registrars, elementId: 100 },
      service: (context) =>
        serviceOf(books, context, bankOf(books), {}, drawRuleSet(books.draw, books.mix.servers)),
    });
    for (const name of servers) this.#start(name);
    world.clock.runFor(1_000);
  }

  async run(disturbedMs: number): Promise<StepWorldResult> {
    const [world, books] = [this.#world, this.#books];
    const { clock } = world;
    const clientAt = (name: string): ReturnType<typeof poolOf> =>
      poolOf(
        books,
        world.startUser(name, { registrars }),
        'shop',
        drawRuleSet(books.draw, books.mix.clients),
      );
    const pools = [clientAt(users[0]), clientAt(users[1])] as const;
    for (const { client } of pools) watchCalls(books, client);
    const busy = new Set(users.map(() => new Customer(books, pools, this.#hasState)));
    for (const customer of busy)
      this.#shop(customer).then(
        () => busy.delete(customer),
        (thrown: unknown) => books.fail(thrown),
      );
    this.#later(100, () => this.#strike());
    if (this.#usesOptions && hasRpc(books.mix)) this.#later(500, () => (books.skippedMs += longPauseMs));
    clock.setTimer(disturbedMs, () => (books.isDisturbed = false));
    await this.#runUntil(() => busy.size === 0 || books.failure !== undefined, disturbedMs + settlingMs);
    for (const { job } of busy) books.violation('calls-end', job, 'it is still open');
    await this.#runUntil(() => books.failure !== undefined, 2_000); // frozen servers may still charge
    await this.#checkUnwinding();
    if (books.failure !== undefined) throw books.failure;
    const counts = { ...books.counts, events: clock.eventsRun };
    return { counts, digest: JSON.stringify([counts, clock.nowMs]) };
  }

  #runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    return runUntil(this.#world.clock, holds, limitMs, () => this.#books.wallClockMs);
  }

  /** The timers of a server that has died never fire, so its runs are excused. */
  async #checkUnwinding(): Promise<void> {
    const books = this.#books;
    const { openRuns } = books;
    for (const run of openRuns)
      run.host.setTimer(unwindingMs, () => {
        if (openRuns.has(run)) books.violation('discarded-runs-unwind', run.job, "its 'finally' has not run");
      });
    await this.#runUntil(() => openRuns.size === 0 || books.failure !== undefined, unwindingMs + 1);
  }

  async #shop(customer: Customer): Promise<void> {
    const books = this.#books;
    const { draw } = books;
    const hasCheckpoints = !this.#isStrict && books.mix.servers === 'released';
    await customer.pause(20);
    while (books.isDisturbed) {
      const isStream = draw.chance(0.6);
      const program = drawProgram(draw, isStream);
      let work = (by: Customer): Promise<void> => new StepJob(by, program, isStream, this.#isStrict).run();
      if (this.#hasState && draw.chance(hasCheckpoints ? 0.5 : 0.1))
        work = hasCheckpoints
          ? draw.oneOf(tipFromToken, payInstalments, readCounted, readCounted)
          : tipFromToken;
      // The same call after one that has ended is a new one.
      do {
        await work(customer);
        if (this.#hasState && draw.chance(0.3)) customer.resume(await customer.save());
        customer.job = books.newJob();
      } while (draw.chance(0.2));
    }
  }

  #start(name: (typeof servers)[number]): void {
    const [world, books] = [this.#world, this.#books];
    const rules = drawRuleSet(books.draw, books.mix.servers);
    const pool = poolOf(books, world.startUser(clientOf(name), { registrars }), 'bank', rules);
    const bank = { pool, session: undefined, around: undefined };
    const methods = ['order', 'chat', ...(this.#hasState ? ['view', 'add', 'tip'] : [])];
    const usesOptions = this.#usesOptions;
    const unwind = rules === 'rpc' || (usesOptions && books.draw.chance(0.7));
    const options = {
      unwind,
      ...(rules === 'rpc' ? { methods } : this.#isStrict && { strict: true, methods }),
      ...(books.draw.chance(0.3) && { around: (_: Call, next: () => Promise<unknown>) => next() }),
    };
    world.startElement(name, {
      ...{
        pool: 'shop',
        registrars,
        elementId: 101 + servers.indexOf(name),
        reregistrationIntervalMs: 5_000,
      },
      seal: sealOf(world),
      service: (context) => {
        const server = {
          name,
          books,
          bank,
          rules,
          usesOptions,
          unwind,
          host: context.host,
          isNewer: books.draw.chance(0.5),
        };
        return serviceOf(
          books,
          context,
          this.#hasState ? shopClass(server) : shopObject(server),
          options,
          rules,
        );
      },
    });
  }

  #strike(): void {
    const [world, books] = [this.#world, this.#books];
    const { draw } = books;
    if (!books.isDisturbed) return;
    this.#later(200, () => this.#strike());
    const name = draw.oneOf(...servers);
    const element = world.process(name);
    if (element?.kind !== 'element' || element.node.suspended) return;
    const halves = [name, clientOf(name)];
    const kill = (): void => {
      if (!element.alive) return;
      const how = draw.chance(0.8) ? 'process' : 'machine';
      for (const half of halves) world.kill(half, how);
      this.#later(200, () => this.#start(name));
    };
    const fault = draw.oneOf('kills', 'kills', 'freezes', 'drains', 'cuts');
    books.count(fault);
    books.trace?.(`the world ${fault} ${name}`);
    if (fault === 'kills') kill();
    else if (fault === 'freezes') {
      for (const half of halves) world.suspend(half);
      this.#later(800, () => element.alive && halves.forEach((half) => world.resume(half)));
    } else if (fault === 'drains') {
      element.drain();
      world.clock.setTimer(drainTimeoutMs, kill);
    } else {
      const user = draw.oneOf(...users);
      const options = { oneWay: draw.chance(0.5) };
      world.cut(name, user, options);
      this.#later(800, () => world.heal(name, user, options));
    }
  }

  #later(meanMs: number, act: () => void): void {
    this.#world.clock.setTimer(this.#books.draw.exponential(meanMs), act);
  }
}

/** A virtual process has one role, so a server's client of the bank is a second one, which shares its fate. */
function clientOf(server: string): string {
  return `${server}-client`;
}
