import type { Books } from './books.ts';
import { Deployment } from './deployment.ts';
import type { Device } from './deployment.ts';
import { FaultyStore } from './faulty-store.ts';
import { JobCall } from './job-call.ts';
import type { Seat } from './job-call.ts';
import type { ClientKind } from './job.ts';
import { blockedUser, ledgerApplication } from './ledger.ts';
import { Stage } from './stage.ts';
import { sessionId, StoreAudit } from './store-audit.ts';
import { Unsealer } from './stored-session.ts';
import { pry } from './stranger.ts';
import { act, drawJob, finishOpenCall, race, view } from './user.ts';
import type { Habits } from './user.ts';

const owner = 'ada';
/** Whatever the faults have left behind has ended by then: late writes, frozen processes, and calls whose page has gone. */
const aftermathMs = 25_000;

/** Users stop, resume, abandon, repeat and delete the jobs of one session, and strangers try the same. The oracles read each stored entry. */
export class JobWorld {
  readonly #books: Books;
  readonly #unsealer: Unsealer;
  readonly #audit: StoreAudit;
  readonly #store: FaultyStore;
  readonly #deployment: Deployment;
  readonly #stage: Stage;
  /** The owner's devices that are alive. */
  readonly #seats = new Set<Seat>();
  readonly #habits: Habits;

  constructor(books: Books, registrar: string) {
    this.#books = books;
    this.#unsealer = new Unsealer(books);
    this.#audit = new StoreAudit(books, this.#unsealer);
    const store = (this.#store = new FaultyStore(books));
    store.onWritten = (process, name) => this.#audit.onWritten(process, name, store.entries);
    this.#deployment = new Deployment(books, store, ledgerApplication(books), registrar);
    this.#stage = new Stage(books, store, this.#deployment);
    this.#habits = { deletes: books.draw.oneOf(0, 0, 0, 0.05, 0.25), bursts: books.draw.oneOf(0, 0, 0, 0.1) };
  }

  async run(disturbedMs: number): Promise<void> {
    try {
      await this.#run(disturbedMs);
    } finally {
      this.#unsealer.close();
    }
  }

  async #run(disturbedMs: number): Promise<void> {
    const [books, stage] = [this.#books, this.#stage];
    const { draw } = books;
    await stage.startServices();
    for (let left = draw.integer(2, 4); left > 0; left--) this.#startDevice(draw.oneOf('node', 'page'));
    const strangers = this.#startStrangers();
    await stage.pass(1);
    // Anybody may take an unused id.
    if (this.#habits.deletes === 0)
      await stage.settle(this.#anySeat(), (seat) => new JobCall(seat, drawJob(seat, 'add')).run('patient'));

    stage.disturb(disturbedMs);
    for (const seat of this.#seats) this.#keepActing(seat);
    for (const stranger of strangers) stage.repeat(stranger.process, 1_000, () => pry(stranger));
    await stage.pass(disturbedMs);
    await stage.settle();
    await stage.pass(aftermathMs);

    books.phase = 'calm';
    await stage.settle(this.#anySeat(), finishOpenCall);
    await stage.settle([...this.#seats], race);
    const calmly = async (seat: Seat): Promise<void> => {
      for (let left = 2; left > 0; left--)
        await (strangers.includes(seat) ? pry(seat) : act(seat, this.#habits));
    };
    await stage.settle([...this.#seats, ...strangers], calmly);
    await stage.settle(this.#anySeat(), view);
    await stage.pass(aftermathMs);
    this.#store.leftovers.check();
    await stage.pass(0);
  }

  #anySeat(): Seat[] {
    return this.#books.draw.some([...this.#seats], 1);
  }

  /** Some applications make overlapping calls with one session object. */
  #keepActing(seat: Seat): void {
    for (let lanes = this.#books.draw.oneOf(1, 1, 2); lanes > 0; lanes--)
      this.#stage.repeat(seat.process, 100, () => act(seat, this.#habits));
  }

  #startDevice(kind: ClientKind): void {
    const deployment = this.#deployment;
    this.#stage.keepRunning((process) => {
      const device =
        kind === 'node' ? deployment.connectNode(process, owner) : deployment.connectPage(process, owner);
      const seat = this.#seatOf(device);
      this.#seats.add(seat);
      process.onDeath(() => this.#seats.delete(seat));
      this.#keepActing(seat);
      return device;
    });
  }

  /** They have holders of their own, so each write of those is theirs. @returns a list that fills as they start */
  #startStrangers(): Seat[] {
    const [deployment, stage] = [this.#deployment, this.#stage];
    const user = this.#habits.deletes > 0 ? blockedUser : this.#books.draw.oneOf(blockedUser, 'eve', 'eve');
    const [atNode, atInstance, atPage] = [
      deployment.newProcess(),
      deployment.newProcess(),
      deployment.newProcess(),
    ];
    const seats: Seat[] = [];
    stage.runAt(atNode, () => seats.push(this.#seatOf(deployment.connectNode(atNode, user, true))));
    stage.runAt(atInstance, () => {
      const instance = deployment.startInstance(atInstance, true);
      stage.runAt(atPage, () => seats.push(this.#seatOf(deployment.connectPage(atPage, user, instance))));
    });
    return seats;
  }

  #seatOf(device: Device): Seat {
    const { process } = device;
    return { books: this.#books, audit: this.#audit, process, client: device.session(sessionId) };
  }
}
