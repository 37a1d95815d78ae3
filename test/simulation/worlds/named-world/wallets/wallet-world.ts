import type { Books } from '../books.ts';
import { Deployment, pool } from '../deployment.ts';
import { FaultyStore } from '../faulty-store.ts';
import { Stage } from '../stage.ts';
import { checkRecovery, checkWrittenBytes, newSoloOrder } from './costs.ts';
import { Ledger } from './ledger.ts';
import { Person } from './people.ts';
import type { Customs } from './people.ts';
import { walletApplication } from './wallet.ts';

/** Whatever the faults have left behind has ended by then, also a stream whose page has vanished unnoticed. */
const aftermathMs = 80_000;
/** For each device. */
const lateDeliveries = 8;

/** Pages, webhooks and operators move the money of one or two wallets. The oracle is the {@link Ledger}. */
export class WalletWorld {
  readonly #books: Books;
  readonly #ledger: Ledger;
  readonly #store: FaultyStore;
  readonly #deployment: Deployment;
  readonly #stage: Stage;
  readonly #customs: Customs;
  /** Those whose device is alive. */
  readonly #people = new Set<Person>();

  constructor(books: Books, registrar: string) {
    const { draw } = (this.#books = books);
    books.hasFaults = draw.chance(0.75);
    const ledger = (this.#ledger = new Ledger(books));
    books.onLog = (event, details) =>
      ['call abandoned', 'call unfinished'].includes(event) && ledger.onReport(details);
    this.#store = new FaultyStore(books);
    this.#deployment = new Deployment(books, this.#store, walletApplication(books, ledger), registrar);
    this.#stage = new Stage(books, this.#store, this.#deployment);
    this.#customs = {
      wallets: draw.chance(0.5) ? ['first'] : ['first', 'second'],
      closes: draw.oneOf(0, 0, 0.08),
      abandons: draw.oneOf(0, 0.1, 0.6),
    };
  }

  async run(disturbedMs: number): Promise<void> {
    const [books, ledger, store, stage] = [this.#books, this.#ledger, this.#store, this.#stage];
    const { draw } = books;
    await stage.startServices();
    for (const kind of ['page', 'page', 'node', draw.oneOf('node', 'route')] as const)
      this.#startPerson(kind);
    await stage.pass(1);
    // A state keeps 100 keys, so the first of these are moved during the faults, and the others afterwards.
    const otherKeys = draw.oneOf(0, 0, 110);
    await stage.settle(this.#anyInNode(), (person) => this.#useKeys(person, otherKeys));

    stage.disturb(disturbedMs);
    for (const person of this.#people) this.#keepActing(person);
    await stage.pass(disturbedMs);
    await stage.settle();
    await stage.pass(aftermathMs);

    books.phase = 'calm';
    await stage.settle(this.#anyInNode(), (person) => this.#sweep(person));
    await stage.settle(this.#anyInNode(), (person) => this.#useKeys(person, otherKeys));
    await stage.settle([...this.#people], (person) => this.#deliverLate(person));
    await stage.settle(draw.some([...this.#people], 1), (person) =>
      checkWrittenBytes(books, ledger, store, person),
    );
    if (draw.chance(0.2))
      await stage.settle(this.#anyInNode(), (person) => checkRecovery(books, ledger, store, person));
    await stage.settle(this.#anyInNode(), async (person) => {
      const used = ledger.orders.filter(({ callers }) => callers.length > 0);
      for (const wallet of new Set(used.map((order) => order.wallet))) await person.readStatement(wallet);
    });
    ledger.check();
    store.leftovers.check();
    await stage.pass(0);
  }

  #anyInNode(): Person[] {
    return this.#books.draw.some(
      [...this.#people].filter(({ isPage }) => !isPage),
      1,
    );
  }

  #startPerson(kind: 'page' | 'node' | 'route'): void {
    const connect = ({ page: 'connectPage', node: 'connectNode', route: 'connectRoute' } as const)[kind];
    this.#stage.keepRunning((process) => {
      const device = this.#deployment[connect](process, `${kind}@${process.address}`);
      const person = new Person(this.#books, this.#ledger, this.#customs, device);
      this.#people.add(person);
      process.onDeath(() => this.#people.delete(person));
      this.#keepActing(person);
      return device;
    });
  }

  #keepActing(person: Person): void {
    const [books, stage] = [this.#books, this.#stage];
    const { process } = person;
    for (let lanes = 2; lanes > 0; lanes--) stage.repeat(process, 200, () => person.act());
    if (!person.isPage)
      stage.repeat(process, 2_000, () =>
        person.deliver(newSoloOrder(this.#ledger, 'adjust', { cents: 1 }), 'patient'),
      );
    else
      books.world.setTimer(books.draw.exponential(8_000), () => {
        if (books.phase !== 'disturbed') return;
        books.trace?.(`the tab at ${process.address} closes`);
        stage.kill(process);
      });
  }

  async #useKeys(person: Person, count: number): Promise<void> {
    for (let left = count; left > 0; left--) {
      const cents = this.#books.draw.integer(-100, 100);
      const order = this.#ledger.newOrder({ wallet: 'first', method: 'adjust', hasKey: true }, { cents });
      const error = await person.deliver(order, 'patient');
      if (error !== undefined) this.#ledger.violation('calm-calls-succeed', order, error.message);
    }
  }

  /** Only a stopped stream may be left, and that is discarded. */
  async #sweep({ device }: Person): Promise<void> {
    const books = this.#books;
    for (const { error } of (await device.sweep?.())?.failed ?? [])
      books.violation('a-sweep-finishes-all', undefined, error.message);
    const listed = this.#store.listUnfinished(`${pool}/`);
    for (const wallet of this.#customs.wallets) {
      const found = await device.session(wallet).unfinished();
      if (listed.includes(`${pool}/${wallet}`) !== (found !== undefined))
        books.violation('a-sweep-finishes-all', undefined, `the store's list is wrong about ${wallet}`);
      if (found === undefined) continue;
      if (found.method !== 'ask' || !found.isStopped)
        this.#ledger.violation('a-sweep-finishes-all', this.#ledger.orderOf(found.input), 'it is left');
      await found.abandon();
    }
  }

  async #deliverLate(person: Person): Promise<void> {
    const events = this.#ledger.orders.filter((order) => person.mayRedeliver(order));
    for (const order of this.#books.draw.some(events, lateDeliveries)) {
      const hasRun = order.outcome !== undefined;
      const error = await person.deliver(order, 'patient');
      if (error === undefined ? hasRun : error.code !== 'duplicate-key')
        this.#ledger.violation(
          hasRun ? 'keys-run-once' : 'calm-calls-succeed',
          order,
          error?.message ?? 'it runs again',
        );
    }
  }
}
