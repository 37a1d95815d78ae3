import { createHash } from 'node:crypto';
import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallService, RunningCall, ServedCall } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import { SteadyClock } from '@rserpool/pool-engine/internal';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';
import type { CallLedger } from './call-ledger.ts';

/** What happened to the calls of a world. */
export interface CallCounts {
  done: number;
  failed: number;
  /** Failed at a broken server. */
  thrown: number;
  /** Withdrawn in time, and too late. */
  withdrawn: number;
  doneLate: number;
  gaveUp: number;
  /** Their server was lost, so nobody knows whether they were done. Some of them must run once only. */
  unknown: number;
  perhapsDone: number;
  /** No server that could be reached had the key. */
  refused: number;
  /** Calls that had to leave a server. */
  failovers: number;
  items: number;
  /** Runs of a call that another server had got before. */
  repeated: number;
}

export function noCallCounts(): CallCounts {
  return {
    ...{ done: 0, failed: 0, withdrawn: 0, doneLate: 0, gaveUp: 0, unknown: 0, perhapsDone: 0 },
    ...{ items: 0, repeated: 0, thrown: 0, refused: 0, failovers: 0 },
  };
}

export const brokenServer = { code: 'failed', message: 'the server is broken' };

export const itemsOfStream = 100;
/** More than a stream may have on its way. */
const itemsAtOnce = 10;

/** Of the answer to `page`: several times what the virtual transport takes before its sender has to wait. */
export const pageBytes = 200_000;

/** `pay` does the same as `add`, but without a state it must run once only. */
export const callMethods = ['add', 'pay', 'fail', 'get', 'count', 'page', 'kill'] as const;
export type CallMethod = (typeof callMethods)[number];

/** The state of a session. */
class Counter {
  count = 0;
  readonly ballast = 'x'.repeat(500);
  /** Comes at every tenth call, and goes at the next tenth. */
  declare hasOddTens?: true;

  add(): void {
    this.count++;
    if (hasOddTens(this.count)) this.hasOddTens = true;
    else delete this.hasOddTens;
  }
}

function hasOddTens(count: number): boolean {
  return Math.floor(count / 10) % 2 === 1;
}

/** Of the next version, which also counts what it does itself. */
class NewerCounter extends Counter {
  newer = 0;

  override add(): void {
    super.add();
    this.newer++;
  }
}

const digest = (data: Uint8Array): string => createHash('sha256').update(data).digest('base64');

/** What a call says of the state. */
export interface CounterView {
  readonly count: number;
  /** Undefined from a server that does not know it. */
  readonly newer: number | undefined;
}

/** Which services the servers of a world have. */
export interface CountingOptions {
  readonly ledger: CallLedger;
  readonly counts: CallCounts;
  readonly hasState: boolean;
  readonly isNewer: boolean;
  readonly invitesComparison: boolean;
  /** It is at `maxStreams`. */
  readonly isFull: boolean;
  /** Whether its handlers throw at present, after they have changed the state. */
  readonly isBroken: () => boolean;
  /** Without it, clients do not recognise the server after a broken connection. */
  readonly elementId?: () => number;
  /** Kills the server. */
  readonly kill: () => void;
}

/** Counts calls in the state of each session. Without a state, it only says which call it has done. */
export class CountingCalls implements ElementService, CallService {
  readonly #context: ServiceContext;
  readonly #options: CountingOptions;
  readonly #servers = new Set<CallServer>();
  readonly #scheduler: CallScheduler;
  readonly #steadyClock: SteadyClock;
  readonly newState: (() => Counter) | undefined;
  readonly methods = callMethods;
  readonly once: ReadonlySet<string>;

  constructor(context: ServiceContext, options: CountingOptions) {
    this.#context = context;
    this.#options = options;
    const { hasState, isNewer } = options;
    this.#scheduler = new CallScheduler(context.host, options.isFull ? { maxStreams: 0 } : {});
    this.#steadyClock = new SteadyClock(context.host);
    if (hasState) this.newState = () => (isNewer ? new NewerCounter() : new Counter());
    this.once = new Set(hasState ? [] : ['pay']);
  }

  get sessionCount(): number {
    return this.#servers.size;
  }

  accept(association: Parameters<ElementService['accept']>[0]): ServedSession {
    const { host, poolHandle, seal, history, accepts } = this.#context;
    const scheduler = this.#scheduler;
    const keys = [{ fingerprint: 'only', seal }] as const;
    const sealing = {
      poolHandle,
      keys,
      wallClockMs: () => host.nowMs(),
      maxTokenAgeMs: Infinity,
    };
    const options = {
      host,
      poolHandle,
      seal: plainCookies,
      elementId: this.#options.elementId?.() ?? 0,
      steadyClock: this.#steadyClock,
      ...(history === undefined ? {} : { history }),
    };
    return new ServedSession(association, options, (session) => {
      if (!accepts()) session.reject();
      const server = new CallServer(session, {
        host,
        service: this,
        digest,
        scheduler,
        sealing,
        invitesComparison: this.#options.invitesComparison,
      });
      this.#servers.add(server);
      return server;
    });
  }

  handOverAll(): void {
    for (const server of this.#servers) server.leave();
  }

  hasMethod(method: string): boolean {
    return callMethods.some((known) => known === method);
  }

  run(call: ServedCall, state: object): RunningCall {
    const ms = Number(call.input);
    const { ledger, counts, kill, isBroken } = this.#options;
    if (call.attempt > 1) counts.repeated++;
    ledger.begin(call, this.once.has(call.method));
    if (call.method === 'count') return this.#stream(call);
    const counter = state instanceof Counter ? state : undefined;
    if (counter !== undefined) this.#check(counter);
    const handler = { onCancel: () => undefined, onCredit: () => undefined };
    if (call.method === 'page') {
      this.#context.host.setTimer(ms, () => call.done(new Uint8Array(pageBytes)));
      return handler;
    }
    if (call.method === 'get') {
      this.#done(call, counter);
      return handler;
    }
    counter?.add();
    this.#context.host.setTimer(ms, () => {
      if (call.method === 'kill') kill();
      else if (call.method === 'fail') call.fail({ code: 'no', message: 'as it was told to' });
      else if (isBroken()) call.fail(brokenServer);
      else this.#done(call, counter);
    });
    return handler;
  }

  #done(call: ServedCall, counter: Counter | undefined): void {
    const { token } = call.meta;
    this.#options.ledger.end(token);
    const newer = counter instanceof NewerCounter ? counter.newer : undefined;
    call.done(counter === undefined ? token : ({ count: counter.count, newer } satisfies CounterView));
  }

  /** A field that seldom changes must fit to one that often does. */
  #check({ count, hasOddTens: odd, ballast }: Counter): void {
    if ((odd === true) !== hasOddTens(count) || ballast.length !== 500)
      this.#options.ledger.world.violation(
        'states-are-whole',
        `the count is ${count}, hasOddTens is ${String(odd)}`,
      );
  }

  #stream(call: ServedCall): RunningCall {
    let next = 1;
    let isWaiting = false;
    const send = (): void => {
      isWaiting = false;
      for (let item = 0; item < itemsAtOnce && next <= itemsOfStream; item++) {
        isWaiting = !call.item(next++);
        if (isWaiting) return;
      }
      this.#context.host.setTimer(10, () => (next > itemsOfStream ? call.done(itemsOfStream) : send()));
    };
    this.#context.host.setTimer(0, send);
    return { onCancel: () => undefined, onCredit: () => isWaiting && send() };
  }
}
