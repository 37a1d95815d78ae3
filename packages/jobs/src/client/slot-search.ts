import { randomUUID } from 'node:crypto';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { PoolElementParameter, PoolUser } from '@rserpool/pool';
import type { Machine, MachineHealth } from '../engine/machine-health.ts';
import { ElementSession } from './element-session.ts';
import type { SessionOptions, Turn } from './element-session.ts';
import { Wakeup } from './wakeup.ts';

/** Time between two looks for further machines, and the longest wait for one that does not answer. */
const lookIntervalMs = 500;
/** Before a machine is asked again. */
const pauseMs = { busy: 200, unusable: 2_000 };
/** A run without any slot says why after this time, or ends if all machines refuse it. */
const patienceMs = 5_000;

/** What the search needs of its run. */
interface Seeker {
  /** Whether one more slot would be of use: anywhere, or at this machine. */
  wants(machine?: Machine): boolean;
  /** Whether all waiting jobs have lost two machines, and so leave free ones unused. */
  holdsBack(): boolean;
  /** Whether it needs the members of the pool, also if it wants no slot. */
  isProbing(): boolean;
  /**
   * Runs jobs in a slot.
   * @param onTaken the element has taken a job
   * @returns why the session has ended, if the element has ended it
   */
  use(session: ElementSession, machine: Machine, onTaken: () => void): Promise<Turn | undefined>;
  tell(text: string): void;
  fail(thrown: unknown): void;
}

/** Gets slots while jobs wait: asks the machines in the order of the pool's policy, and keeps one session waiting at each that is full. */
export class SlotSearch {
  readonly #user: PoolUser;
  readonly #options: SessionOptions;
  readonly #health: MachineHealth;
  readonly #seeker: Seeker;
  readonly #run = randomUUID();
  readonly #change = new Wakeup();
  readonly #told = new Set<string>();
  /** The elements of the pool, and those that have left it lately. */
  readonly #elements = new Map<number, PoolElementParameter>();
  /** The members when there last were any: in an outage, the registrar is away too. */
  lastMembers: readonly number[] = [];
  #isIdle = false;
  #hadSlotAtMs = performance.now();
  #whyNoMachine = '';

  constructor(user: PoolUser, options: SessionOptions, health: MachineHealth, seeker: Seeker) {
    this.#user = user;
    this.#options = options;
    this.#health = health;
    this.#seeker = seeker;
    options.signal.addEventListener('abort', () => this.#change.wake());
  }

  /** Another job waits. */
  resume(): void {
    if (this.#isIdle) this.#change.wake();
  }

  /** Looks for a slot without the usual pause. */
  hurry(): void {
    this.#change.wake();
  }

  /** Ends with the signal. @throws RSerPoolError no-element if all machines refuse the jobs */
  async run(): Promise<void> {
    while (!this.#options.signal.aborted) {
      this.#isIdle = !this.#isNeeded();
      if (this.#isIdle) {
        await this.#change.wait();
        this.#hadSlotAtMs = performance.now();
        continue;
      }
      for (const element of await this.#members()) {
        const machine = this.#health.get(element.elementId);
        if (machine.isAsked || performance.now() < machine.askAtMs || !this.#seeker.wants(machine)) continue;
        const answer = new Wakeup();
        this.#ask(element, machine, answer).catch((thrown: unknown) => this.#seeker.fail(thrown));
        await answer.wait(lookIntervalMs);
      }
      this.#explainWaiting();
      if (this.#isNeeded()) await this.#change.wait(lookIntervalMs);
    }
  }

  #isNeeded(): boolean {
    return this.#seeker.wants() || this.#seeker.isProbing();
  }

  get known(): readonly number[] {
    return [...this.#elements.keys()];
  }

  /** Whether an element says anything to a new session in time. */
  async greets(elementId: number, withinMs: number): Promise<boolean> {
    const element = this.#elements.get(elementId);
    return element !== undefined && ElementSession.greets(this.#user, element, withinMs, this.#options);
  }

  async #members(): Promise<readonly PoolElementParameter[]> {
    const { pool, signal } = this.#options;
    this.#whyNoMachine = `no machine runs 'rserpool serve scripting' (pool '${pool}')`;
    const failing = this.#health.present.flatMap(({ id, obstacle }) => (obstacle === undefined ? [] : id));
    const view = await this.#user
      .members(pool, { signal, timeoutMs: patienceMs }, new Set(failing))
      .catch((thrown: unknown) => {
        if (!(thrown instanceof RSerPoolError)) throw thrown;
        if (thrown.code !== ErrorCode.noRegistrar && thrown.code !== ErrorCode.unknownPool) throw thrown;
        this.#whyNoMachine = thrown.message.replace(/^\[unknown-pool\] |; gave up after .*/g, ''); // the run goes on trying
        return [];
      });
    const members = view.map(({ element }) => element);
    const ids = members.map(({ elementId }) => elementId);
    if (this.#health.present.length === 0 && ids.length > 0) this.#hadSlotAtMs = performance.now(); // the first machine needs a moment
    this.#health.setMembers(ids);
    for (const element of members) this.#elements.set(element.elementId, element);
    if (ids.length > 0) {
      this.lastMembers = ids;
      for (const id of this.#health.forgetAbsent()) this.#elements.delete(id);
    }
    return members;
  }

  async #ask(element: PoolElementParameter, machine: Machine, answer: Wakeup): Promise<void> {
    let isAnswered = false;
    const answered = (): void => {
      if (!isAnswered) machine.isAsked = false;
      isAnswered = true;
      answer.wake();
      this.#change.wake();
    };
    machine.isAsked = true;
    const session = await ElementSession.open(this.#user, element, this.#run, this.#options);
    const turn = await session.nextTurn(() => {
      if (machine.obstacle?.isRefusal === false) machine.obstacle = undefined;
      answer.wake();
    });
    const onTaken = (): void => {
      machine.obstacle = undefined;
      this.#hadSlotAtMs = performance.now();
      answered();
    };
    const end = turn === 'ready' ? await this.#seeker.use(session, machine, onTaken) : turn;
    void session.session.close();
    if (turn === 'busy') machine.askAtMs = performance.now() + pauseMs.busy;
    if (end === 'gone' || typeof end === 'object') {
      const text = `${session.host} ${end === 'gone' ? 'cannot be reached' : `refuses the jobs: ${end.refusal}`}`;
      machine.obstacle = { text, isRefusal: end !== 'gone' };
      machine.askAtMs = performance.now() + pauseMs.unusable;
      if (end !== 'gone') this.tellOnce(text);
    }
    answered();
  }

  #explainWaiting(): void {
    const { present } = this.#health;
    if (
      !this.#seeker.wants() ||
      present.some(({ sessions, obstacle }) => sessions > 0 && obstacle === undefined)
    )
      this.#hadSlotAtMs = performance.now();
    if (performance.now() < this.#hadSlotAtMs + patienceMs) return;
    const isBusy = present.some(({ obstacle }) => obstacle === undefined);
    if (isBusy && this.#seeker.holdsBack()) return; // the run has said why
    const why = isBusy
      ? 'the machines are busy with other runs'
      : (present[0]?.obstacle?.text ?? this.#whyNoMachine);
    if (present.length === 0 || present.some(({ obstacle }) => obstacle?.isRefusal !== true))
      this.tellOnce(`waiting: ${why}`);
    else if (present.every(({ sessions }) => sessions === 0))
      throw new RSerPoolError(ErrorCode.noElement, `no machine takes the jobs. ${why}`);
  }

  tellOnce(text: string): void {
    if (!this.#told.has(text)) this.#seeker.tell(text);
    this.#told.add(text);
  }
}
