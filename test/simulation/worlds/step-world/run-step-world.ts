import { sealOf } from '@rserpool/testkit';
import { PoolWorld } from '@rserpool/virtual-network';
import { runUntil } from './async-clock.ts';
import { Books } from './books.ts';
import { Customer, watchCalls } from './customer.ts';
import { drawProgram } from './draw-program.ts';
import { drainTimeoutMs, poolOf, serviceOf } from './library.ts';
import type { Call } from './library.ts';
import { bankOf, shopClass, shopObject } from './shop.ts';
import { StepJob } from './step-job.ts';
import { addWithKey, readMetered, readSkipping, tipFromToken } from './stepless-jobs.ts';
import { listenForStops } from './stop-rules.ts';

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
const calmJobs = 2;
/** Longer than any step. */
const unwindingMs = 10_000;
/** Longer than a server trusts an idempotency key by default. */
const longPauseMs = 25 * 3_600_000;

/**
 * The library's handlers and clients run drawn programs, while servers die, freeze, drain, are cut off and come back in another version.
 * Every third world serves an object. Handlers make mistakes that their servers must reject. In three of five worlds, steps also have
 * options, and handlers have bugs. Callers stop their calls throughout, and again once all faults are repaired.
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
  readonly #usesOptions: boolean;
  /** How many faults and repairs are still to come. */
  #plannedEvents = 0;

  constructor(seed: number, print: ((line: string) => void) | undefined) {
    const network = { failureDetectionMs: 1_500, connectTimeoutMs: 400 };
    const world = (this.#world = new PoolWorld({ seed, fidelity: 'typed', network }));
    const books = (this.#books = new Books(world, print));
    this.#hasState = seed % 3 !== 0;
    this.#usesOptions = seed % 5 < 3;
    world.startRegistrar('r1', { registrarId: 1, peers: [] });
    world.startElement('bank', {
      ...{ pool: 'bank', registrars, elementId: 100 },
      service: (context) => serviceOf(books, context, bankOf(books), { methods: ['charge'] }),
    });
    for (const name of servers) this.#start(name);
    world.clock.runFor(1_000);
  }

  async run(disturbedMs: number): Promise<StepWorldResult> {
    const [world, books] = [this.#world, this.#books];
    const { clock } = world;
    const clientAt = (name: string): ReturnType<typeof poolOf> =>
      poolOf(books, world.startUser(name, { registrars }), 'shop');
    const pools = [clientAt(users[0]), clientAt(users[1])] as const;
    for (const { client } of pools) watchCalls(books, client);
    const customers = users.map(() => new Customer(books, pools, this.#hasState));
    this.#later(100, () => this.#strike());
    if (this.#usesOptions) this.#later(500, () => (books.skippedMs += longPauseMs));
    clock.setTimer(disturbedMs, () => (books.phase = 'settling'));
    await this.#serve(customers, (customer) => this.#shop(customer), disturbedMs + settlingMs);
    await this.#runUntil(() => this.#plannedEvents === 0, settlingMs);
    await this.#runUntil(() => false, 2_000); // frozen servers may still charge
    books.phase = 'calm';
    await this.#serve(customers, (customer) => this.#shopCalmly(customer), settlingMs);
    await this.#checkUnwinding();
    if (books.failure !== undefined) throw books.failure;
    const counts = { ...books.counts, events: clock.eventsRun };
    return { counts, digest: JSON.stringify([counts, clock.nowMs]) };
  }

  /** Also ends at the first failure. */
  #runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    const books = this.#books;
    const isOver = (): boolean => holds() || books.failure !== undefined;
    return runUntil(this.#world.clock, isOver, limitMs, () => books.wallClockMs);
  }

  async #serve(customers: Customer[], work: (by: Customer) => Promise<void>, limitMs: number): Promise<void> {
    const books = this.#books;
    const busy = new Set(customers);
    for (const customer of customers)
      customer
        .pause(20)
        .then(() => work(customer))
        .then(
          () => busy.delete(customer),
          (thrown: unknown) => books.fail(thrown),
        );
    await this.#runUntil(() => busy.size === 0, limitMs);
    for (const { job } of busy) books.violation('calls-end', job, 'it is still open');
  }

  /** The timers of a server that has died never fire, so its runs are excused. */
  async #checkUnwinding(): Promise<void> {
    const books = this.#books;
    const { openRuns } = books;
    for (const run of openRuns)
      run.host.setTimer(unwindingMs, () => {
        if (openRuns.has(run))
          books.violation(
            'discarded-runs-unwind',
            run.job,
            `the 'finally' of its run of ${run.startMs.toFixed(3)} has not run`,
          );
      });
    await this.#runUntil(() => openRuns.size === 0, unwindingMs + 1);
  }

  async #shop(customer: Customer): Promise<void> {
    const books = this.#books;
    const { draw } = books;
    while (books.isDisturbed) {
      const drawn = drawProgram(draw);
      let work = (by: Customer): Promise<void> => new StepJob(by, drawn).run();
      if (this.#hasState && draw.chance(0.28))
        work = draw.oneOf(tipFromToken, tipFromToken, readMetered, readMetered, readSkipping, addWithKey);
      // The same call after one that has ended is a new one.
      do {
        await work(customer);
        if (this.#hasState && draw.chance(0.3)) customer.resume(await customer.save());
        customer.job = books.newJob();
      } while (draw.chance(0.2));
    }
  }

  async #shopCalmly(customer: Customer): Promise<void> {
    for (let jobs = 0; jobs < calmJobs; jobs++) {
      await new StepJob(customer, drawProgram(this.#books.draw)).run();
      customer.job = this.#books.newJob();
    }
  }

  #start(name: (typeof servers)[number]): void {
    const [world, books] = [this.#world, this.#books];
    const pool = poolOf(books, world.startUser(clientOf(name), { registrars }), 'bank');
    const bank = { pool, session: undefined };
    const methods = [
      'order',
      'chat',
      ...(this.#hasState ? ['view', 'add', 'tip', 'setRate', 'meter', 'skip'] : []),
    ];
    const usesOptions = this.#usesOptions;
    const options = {
      methods,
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
          usesOptions,
          host: context.host,
          isNewer: books.draw.chance(0.5),
        };
        return serviceOf(
          { onSealed: books.onSealed.bind(books), listen: () => listenForStops(books, context.host) },
          context,
          this.#hasState ? shopClass(server) : shopObject(server),
          options,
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
      this.#after(drainTimeoutMs, kill);
    } else {
      const user = draw.oneOf(...users);
      const options = { oneWay: draw.chance(0.5) };
      world.cut(name, user, options);
      this.#later(800, () => world.heal(name, user, options));
    }
  }

  #later(meanMs: number, act: () => void): void {
    this.#after(this.#books.draw.exponential(meanMs), act);
  }

  #after(delayMs: number, act: () => void): void {
    this.#plannedEvents++;
    this.#world.clock.setTimer(delayMs, () => {
      this.#plannedEvents--;
      act();
    });
  }
}

/** A virtual process has one role, so a server's client of the bank is a second one, which shares its fate. */
function clientOf(server: string): string {
  return `${server}-client`;
}
