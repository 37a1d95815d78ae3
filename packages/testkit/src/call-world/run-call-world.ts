import { PoolWorld } from '@rserpool/virtual-network';
import type { WorldObserver } from '@rserpool/virtual-network';
import { Draw } from '../mixed-world/draw.ts';
import { sealOf } from '../mixed-world/mixed-world.ts';
import { ailments } from './ailments.ts';
import { CallLedger } from './call-ledger.ts';
import { CountingCaller } from './counting-caller.ts';
import { CountingCalls, noCallCounts } from './counting-calls.ts';
import type { CallCounts, CallMethod } from './counting-calls.ts';
import { newCallClient } from './new-call-client.ts';
import { runPauses } from './pauses.ts';
import { ServerFaults, elements, registrars, startRegistrars, users } from './server-faults.ts';

export interface CallWorldOptions {
  /** Virtual time with faults. Default 40. */
  readonly seconds?: number;
  /** Makes an observer, for a trace. */
  readonly observer?: (world: PoolWorld) => WorldObserver;
}

export interface CallWorldResult {
  readonly counts: CallCounts & { readonly events: number };
  /** The same for two runs that were alike. */
  readonly digest: string;
}

const pool = 'counters';
const sessionsOfUser = 2;
const timeouts = { silenceTimeoutMs: 1_500, connectTimeoutMs: 800 };
/** Longer than the silence that a caller bears. */
const slowMs = 2 * timeouts.silenceTimeoutMs;
/** After the faults, all calls must end in this time: a call that kills its servers needs five, which come back one by one. */
const settlingMs = 120_000;

/**
 * Servers die, hang, throw, leave, come back and are cut off, while sessions call them. What callers know as done must be what the state says.
 * In every eighth world, everything travels over our own SCTP, and packets get lost. In every fifth, calls have no state. One user has
 * `maxDeliveryAttempts`. Each seed also tries one of the {@link ailments}, and long pauses.
 * @throws WorldViolation when a promise is broken
 */
export function runCallWorld(
  seed: number,
  { seconds = 40, observer }: CallWorldOptions = {},
): CallWorldResult {
  const run = new CallWorld(seed, observer);
  run.disturb(seconds * 1_000);
  run.settle();
  const all = Object.values(ailments);
  all[seed % all.length]?.(seed);
  runPauses(seed);
  return run.result;
}

class CallWorld {
  readonly #world: PoolWorld;
  readonly #draw: Draw;
  readonly #faults: ServerFaults;
  readonly #ledger: CallLedger;
  readonly #hasState: boolean;
  readonly #isOverSctp: boolean;
  readonly #invitesComparison: boolean;
  readonly #sessions: CountingCaller[] = [];
  readonly #counts = noCallCounts();
  /** Has another key than the others, so that no session can move from them to it. */
  readonly #stranger: string | undefined;
  /** Takes no streams. */
  readonly #fullServer: string | undefined;
  #isDisturbed = true;

  constructor(seed: number, observer: CallWorldOptions['observer']) {
    const overSctp = seed % 8 === 0;
    this.#isOverSctp = overSctp;
    this.#invitesComparison = seed % 3 !== 2;
    this.#hasState = seed % 5 !== 0;
    this.#fullServer = seed % 2 === 1 ? 'e3' : undefined;
    this.#world = new PoolWorld({
      seed,
      fidelity: overSctp ? 'rfc' : 'typed',
      network: {
        ...{ failureDetectionMs: 2_500, connectTimeoutMs: 800 },
        ...(overSctp ? { quality: { loss: 0.01 } } : {}),
      },
    });
    if (observer !== undefined) this.#world.observers.push(observer(this.#world));
    const { clock } = this.#world;
    this.#draw = new Draw(clock.randomStream('calls'));
    this.#faults = new ServerFaults(this.#world, this.#draw, (name) => this.#startElement(name));
    this.#ledger = new CallLedger(this.#world);
    this.#stranger = this.#draw.oneOf(undefined, undefined, 'e4');
    startRegistrars(this.#world);
    for (const name of elements) this.#startElement(name);
    clock.runFor(1_000);
    for (const name of users) {
      const user = this.#world.startUser(name, { registrars });
      const maxDeliveryAttempts = name === 'u3' ? 2 : undefined;
      const options = {
        maxDeliveryAttempts,
        hasFullServer: this.#fullServer !== undefined,
        ledger: this.#ledger,
        counts: this.#counts,
        hasState: this.#hasState,
        hasStranger: this.#stranger !== undefined,
      };
      const client = newCallClient(user, pool, { ...timeouts, maxDeliveryAttempts });
      for (let number = 1; number <= sessionsOfUser; number++)
        this.#sessions.push(new CountingCaller(user, client, number, options));
    }
  }

  get result(): CallWorldResult {
    const counts = { ...this.#counts, events: this.#world.clock.eventsRun };
    return { counts, digest: JSON.stringify([counts, this.#world.clock.nowMs]) };
  }

  disturb(forMs: number): void {
    for (const session of this.#sessions) this.#use(session);
    this.#faults.strikeWhile(() => this.#isDisturbed);
    this.#world.clock.runFor(forMs);
    this.#isDisturbed = false;
  }

  /** Without faults, every call ends, and a slow handler is no reason to leave its server. */
  settle(): void {
    const { clock } = this.#world;
    clock.runFor(10_000); // faults end, and servers come back
    for (const name of elements) this.#faults.heal(name);
    const endMs = clock.nowMs + settlingMs;
    do
      clock.runFor(5_000); // also sessions without open calls may still look for a server
    while (clock.nowMs < endMs && this.#sessions.some(({ openCalls }) => openCalls > 0));
    for (const { openCalls } of this.#sessions)
      if (openCalls > 0) this.#world.violation('calls-end', `${openCalls} calls are still open`);
    for (const name of elements) this.#startElement(name); // the last calls may have killed one, and sessions wait for it
    clock.runFor(5_000);
    // An idle session notices only at its next call that its server is gone.
    for (const session of this.#sessions) session.call('get', 0);
    clock.runFor(10_000);
    const { failovers } = this.result.counts;
    for (const session of this.#sessions) session.call('add', slowMs);
    clock.runFor(2 * slowMs);
    for (const { openCalls } of this.#sessions)
      if (openCalls > 0 || this.result.counts.failovers > failovers)
        this.#world.violation('busy-servers-are-kept', 'a slow call has cost a server its session');
    this.#upgrade();
    if (!this.#isOverSctp) this.#congest();
    this.#poison();
  }

  /** A call kills every server that it reaches. It ends, and one server outlives it. */
  #poison(): void {
    const world = this.#world;
    const [culprit] = this.#sessions;
    world.clock.runFor(20_000); // clients stop avoiding the servers that have restarted in the upgrade
    const before = elements.map((name) => world.process(name));
    culprit?.call('kill', 10);
    if (!world.clock.runUntil(() => culprit?.openCalls === 0, settlingMs))
      world.violation('calls-end', 'a call that kills its servers is still open');
    if (!before.some((element) => element?.alive === true))
      world.violation('a-server-is-spared', 'one call has killed all servers');
  }

  /** Answers come faster than their connection takes them. Over SCTP that would be most of a world's packets. */
  #congest(): void {
    for (const session of this.#sessions) session.call('get', 0); // some have lost their server in the upgrade
    this.#world.clock.runFor(10_000);
    const { failovers } = this.#counts;
    const pages = this.#hasState ? 8 : 8 * elements.length; // calls without a session spread over the servers
    for (const session of this.#sessions) for (let page = 0; page < pages; page++) session.call('page', 50);
    this.#world.clock.runFor(2 * timeouts.silenceTimeoutMs);
    for (const { openCalls } of this.#sessions)
      if (openCalls > 0 || this.#counts.failovers > failovers)
        this.#world.violation('large-answers-flow', `${openCalls} calls are open, or a server was left`);
  }

  /** One server after the other leaves, and its next version comes. Nobody notices. */
  #upgrade(): void {
    const { clock } = this.#world;
    const { done, perhapsDone, refused } = this.#counts;
    for (const name of elements) {
      const element = this.#world.process(name);
      for (const session of this.#sessions) session.call('pay', 50);
      clock.runFor(40);
      if (element?.kind === 'element') element.drain();
      for (const session of this.#sessions) session.call('pay', 50);
      clock.runFor(5_000);
      this.#faults.kill(name);
      this.#startElement(name);
      clock.runFor(1_000);
    }
    clock.runFor(5_000);
    const calls = 2 * elements.length * this.#sessions.length;
    if (this.#counts.done - done + this.#counts.refused - refused < calls)
      this.#world.violation(
        'upgrades-go-unnoticed',
        `${calls} calls, ${this.#counts.done - done} done, ${this.#counts.perhapsDone - perhapsDone} perhaps`,
      );
  }

  #startElement(name: string): void {
    if (this.#world.process(name) !== undefined) return;
    this.#world.startElement(name, {
      ...{
        pool,
        registrars,
        elementId: 101 + elements.findIndex((element) => element === name),
        reregistrationIntervalMs: 5_000,
      },
      seal: sealOf(this.#world, name === this.#stranger ? 2 : 1),
      service: (context) =>
        new CountingCalls(context, {
          ...{ ledger: this.#ledger, counts: this.#counts, hasState: this.#hasState },
          isNewer: this.#draw.chance(0.5),
          invitesComparison: this.#invitesComparison,
          isFull: name === this.#fullServer,
          // Each server in turn, and then none.
          isBroken: () =>
            this.#isDisturbed && elements[Math.floor(this.#world.clock.nowMs / 4_000) % 8] === name,
          elementId: () => this.#world.elements().find((element) => element.name === name)?.elementId ?? 0,
          kill: () => this.#faults.kill(name),
        }),
    });
  }

  /** Calls a session's methods, several at once. */
  #use(session: CountingCaller): void {
    if (!this.#isDisturbed) return;
    const draw = this.#draw;
    for (let calls = draw.integer(1, 4); calls > 0 && session.openCalls < 12; calls--) {
      const ms = draw.chance(0.02) ? draw.integer(0, 4_000) : draw.integer(0, 20);
      const usual = draw.oneOf<CallMethod>('add', 'add', 'add', 'pay', 'fail', 'get');
      const method = draw.chance(0.001) ? 'kill' : draw.chance(0.01) ? 'count' : usual;
      if (draw.chance(0.005)) session.failover(); // and what is asked now is for the next server
      session.call(method, ms, draw.chance(0.15) ? draw.exponential(300) : Infinity);
    }
    this.#world.clock.setTimer(draw.exponential(240), () => this.#use(session));
  }
}
