import type { VirtualProcess } from '../virtual-processes.ts';
import type { Books } from './books.ts';
import type { Deployment, Service } from './deployment.ts';
import type { FaultyStore } from './faulty-store.ts';

const serverCount = 3;
const instanceCount = 3;
/** Longer than a lease, and than any client waits for a silent peer. */
const maxFreezeMs = 12_000;
/** Without faults, every call ends in this time. */
const settlingMs = 180_000;

/** A process that faults can strike. */
interface Target extends Service {
  /** Starts another in its place. */
  readonly replace: () => void;
}

interface Actor {
  readonly process: VirtualProcess;
}

/** Runs the processes of a world, and their faults. */
export class Stage {
  readonly #books: Books;
  readonly #store: FaultyStore;
  readonly #deployment: Deployment;
  readonly #targets = new Set<Target>();
  /** What users are doing, and has to end. */
  readonly #tasks = new Set<Actor>();
  readonly #faultIntervalMs: number;

  constructor(books: Books, store: FaultyStore, deployment: Deployment) {
    this.#books = books;
    this.#store = store;
    this.#deployment = deployment;
    this.#faultIntervalMs = books.draw.oneOf(400, 1_500, 5_000);
  }

  async startServices(): Promise<void> {
    for (let count = 0; count < serverCount; count++) this.#startServer();
    for (let slot = 0; slot < instanceCount; slot++) this.#startInstance(slot);
    await this.pass(100);
  }

  /** Runs `start` in a new process, which faults can strike, and again in each of its successors. */
  keepRunning(start: (process: VirtualProcess) => Service | Promise<Service>): void {
    const process = this.#deployment.newProcess();
    this.runAt(process, async () => {
      this.#targets.add({ ...(await start(process)), replace: () => this.keepRunning(start) });
    });
  }

  disturb(durationMs: number): void {
    const books = this.#books;
    books.phase = 'disturbed';
    books.world.setTimer(durationMs, () => (books.phase = 'settling'));
    if (books.hasFaults) this.#planFault();
  }

  /** @throws the world's first failure */
  async pass(limitMs: number, isOver = (): boolean => false): Promise<void> {
    const books = this.#books;
    await books.processes.runUntil(() => isOver() || books.failure !== undefined, limitMs);
    if (books.failure !== undefined) throw books.failure;
  }

  /** Has these actors do something, and waits until every user is through. */
  async settle<Each extends Actor>(
    actors: readonly Each[] = [],
    work?: (actor: Each) => Promise<unknown>,
  ): Promise<void> {
    for (const actor of actors) this.runAt(actor.process, () => work?.(actor));
    await this.pass(settlingMs, () => this.#tasks.size === 0);
    for (const { process } of this.#tasks)
      this.#books.violation('calls-end', undefined, `${process.address} still waits`);
    await this.pass(0);
  }

  runAt(process: VirtualProcess, work: () => unknown): void {
    const task = { process };
    this.#tasks.add(task);
    process
      .sleep(0)
      .then(work)
      .then(
        () => this.#tasks.delete(task),
        (thrown: unknown) => this.#books.fail(thrown),
      );
  }

  /** Repeats the work for as long as the world is disturbed. */
  repeat(process: VirtualProcess, meanPauseMs: number, work: () => Promise<unknown>): void {
    const books = this.#books;
    this.runAt(process, async () => {
      while (books.phase === 'disturbed' && !process.isDead) {
        await work();
        await process.sleep(books.draw.exponential(meanPauseMs));
      }
    });
  }

  /** Ends a process at once, and starts its successor. */
  kill(process: VirtualProcess): void {
    for (const target of this.#targets) if (target.process === process) this.#kill(target);
  }

  #startServer(): void {
    this.keepRunning((process) => this.#deployment.startServer(process));
  }

  #startInstance(slot: number): void {
    const deployment = this.#deployment;
    this.keepRunning((process) => (deployment.instances[slot] = deployment.startInstance(process)));
  }

  #planFault(): void {
    this.#books.world.setTimer(this.#books.draw.exponential(this.#faultIntervalMs), () => this.#strike());
  }

  #strike(): void {
    const books = this.#books;
    const { draw, world } = books;
    if (books.phase !== 'disturbed') return;
    this.#planFault();
    if (draw.chance(0.12)) {
      const fault = draw.oneOf('outage', 'stall');
      books.count(`${fault}s`);
      this.#store.untilMs[fault] = books.nowMs + draw.oneOf(100, 1_000, maxFreezeMs);
      books.trace?.(`the store has a ${fault} until ${this.#store.untilMs[fault]}`);
      return;
    }
    const target = draw.pick([...this.#targets]);
    if (target === undefined) return;
    const { process } = target;
    const fault = draw.oneOf('kills', 'kills', 'freezes', 'drains');
    books.count(fault);
    books.trace?.(`the world ${fault} ${process.address}`);
    this.#targets.delete(target);
    if (fault === 'kills') this.#kill(target);
    else if (fault === 'freezes')
      process.freeze(draw.small(1, maxFreezeMs, 3), () => this.#targets.add(target));
    else
      this.runAt(process, async () => {
        await target.drain(draw.small(0, 2_000, 2));
        world.setTimer(0, () => this.#kill(target));
      });
  }

  #kill(target: Target): void {
    const { process, replace } = target;
    this.#targets.delete(target);
    process.kill();
    for (const task of this.#tasks) if (task.process === process) this.#tasks.delete(task);
    this.#books.world.setTimer(this.#books.draw.exponential(200), replace);
  }
}
