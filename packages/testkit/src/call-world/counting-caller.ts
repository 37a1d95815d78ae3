import { callFailures, encodeValue } from '@rserpool/rpc-engine';
import type { CallAttempt, CallClient, CallOutcome, CallSession } from '@rserpool/rpc-engine';
import type { FailoverReason } from '@rserpool/pool-engine';
import type { UserProcess } from '@rserpool/virtual-network';
import type { CallLedger } from './call-ledger.ts';
import { brokenServer, itemsOfStream, pageBytes } from './counting-calls.ts';
import type { CallCounts, CallMethod, CounterView } from './counting-calls.ts';

export interface CountingCallerOptions {
  readonly ledger: CallLedger;
  readonly counts: CallCounts;
  readonly hasState: boolean;
  /** Not all servers have the same key. */
  readonly hasStranger: boolean;
  /** One server takes no streams. */
  readonly hasFullServer: boolean;
  readonly maxDeliveryAttempts: number | undefined;
}

interface MadeCall {
  readonly method: CallMethod;
  readonly token: string;
  isWithdrawn: boolean;
  wasLost?: true;
  /** Servers that have failed while they had it. */
  crashes: number;
  /** Those of them that may be taken back: the call is a stream, and the server was still running. */
  survivedCount: number;
  readonly madeAtMs: number;
  lastCrashAtMs: number;
}

/** The rule for calls that lose their servers, as the manual states it. */
const rule = { maxLosses: 5, shortestPauseMs: 500, otherServerMs: 15_000, forgivenAfterMs: 60_000 };

/** A session whose calls count, and what its application knows of them. */
export class CountingCaller {
  openCalls = 0;
  readonly #client: CallClient;
  /** Undefined without a state. */
  readonly #session: CallSession | undefined;
  readonly #name: string;
  readonly #user: UserProcess;
  readonly #options: CountingCallerOptions;
  /** Calls that are known as done, and those of them that a newer server has done. */
  readonly #known = { count: 0, newer: 0 };
  #calls = 0;

  constructor(user: UserProcess, client: CallClient, number: number, options: CountingCallerOptions) {
    this.#client = client;
    this.#session = options.hasState ? client.session() : undefined;
    this.#user = user;
    this.#name = `${user.name}/${number}`;
    this.#options = options;
  }

  /** @param ms how long it takes; it is all that the handler gets @param withdrawAfterMs Infinity: never */
  call(method: CallMethod, ms: number, withdrawAfterMs = Infinity): void {
    const { host } = this.#user;
    const call: MadeCall = {
      method,
      token: `${this.#name}/${++this.#calls}`,
      isWithdrawn: false,
      crashes: 0,
      survivedCount: 0,
      madeAtMs: host.nowMs(),
      lastCrashAtMs: -Infinity,
    };
    let items = 0;
    let serverId = 0;
    const handler = {
      onItem: (item: unknown) => {
        this.#options.counts.items++;
        if (item !== ++items)
          this.#violation('streams-continue', `item ${String(item)} of ${call.token} instead of ${items}`);
        host.setTimer(ms, () => made.giveCredit(item));
      },
      onLost: (reason: FailoverReason) => {
        call.wasLost = true;
        this.#options.counts.failovers++;
        if (reason !== 'lost' && reason !== 'aborted' && reason !== 'silent') return;
        call.crashes++;
        const isRunning = this.#user.world.elements().some(({ elementId }) => elementId === serverId);
        if (method === 'count' && isRunning) call.survivedCount++;
        call.lastCrashAtMs = host.nowMs();
      },
      onAttempt: ({ element }: CallAttempt) => {
        serverId = element.elementId;
        this.#checkAttempt(call);
      },
      onEnd: (end: CallOutcome) => {
        this.openCalls--;
        if ('result' in end)
          this.#isDone(call, end.result instanceof Uint8Array ? end.result.length : end.result);
        if ('failure' in end) this.#isNotDone(call, end);
      },
    };
    this.openCalls++;
    const order = { method, input: encodeValue(ms), meta: { token: call.token } };
    const made = (this.#session ?? this.#client).call(order, handler);
    if (withdrawAfterMs === Infinity) return;
    host.setTimer(withdrawAfterMs, () => {
      call.isWithdrawn = true;
      made.cancel();
    });
  }

  /** Leaves the session's server without a reason. */
  failover(): void {
    this.#session?.home?.abort('requested');
  }

  get #maxLosses(): number {
    return this.#options.maxDeliveryAttempts ?? rule.maxLosses;
  }

  #checkAttempt(call: MadeCall): void {
    const { method, token, madeAtMs, lastCrashAtMs } = call;
    const crashes = call.crashes - call.survivedCount;
    const nowMs = this.#user.host.nowMs();
    const mayBeForgiven = method === 'count' && nowMs - madeAtMs >= rule.forgivenAfterMs;
    if (mayBeForgiven) return;
    if (crashes >= this.#maxLosses)
      this.#violation('deliveries-are-bounded', `${token} is sent again after ${crashes} losses`);
    if (crashes >= 2 && nowMs - lastCrashAtMs < rule.shortestPauseMs)
      this.#violation('suspects-pause', `${token} is sent ${nowMs - lastCrashAtMs} ms after loss ${crashes}`);
  }

  #mayGiveUp({ crashes, lastCrashAtMs }: MadeCall): boolean {
    const hasWaited = this.#user.host.nowMs() - lastCrashAtMs >= rule.otherServerMs;
    return crashes >= this.#maxLosses || (crashes >= 2 && hasWaited);
  }

  #isDone({ method, token, isWithdrawn }: MadeCall, result: unknown): void {
    const { counts, hasState, ledger } = this.#options;
    counts.done++;
    if (isWithdrawn) counts.doneLate++;
    const expected = this.#expected(method, token, result);
    if (JSON.stringify(result) !== JSON.stringify(expected))
      this.#violation(
        'calls-count-once',
        `${method} says ${JSON.stringify(result)}, expected ${JSON.stringify(expected)}`,
      );
    if (!hasState && method !== 'count' && method !== 'page') ledger.told(token, true);
  }

  #expected(method: CallMethod, token: string, result: unknown): unknown {
    if (method === 'count') return itemsOfStream;
    if (method === 'page') return pageBytes;
    if (!this.#options.hasState) return token;
    const isNewer = (result as CounterView | undefined)?.newer !== undefined;
    if (method !== 'get') {
      this.#known.count++;
      if (isNewer) this.#known.newer++;
    }
    const { count, newer } = this.#known;
    return { count, newer: isNewer ? newer : undefined } satisfies CounterView;
  }

  #isNotDone(call: MadeCall, end: Extract<CallOutcome, { failure: unknown }>): void {
    const { counts, hasState, ledger, hasFullServer } = this.#options;
    const { method, token, wasLost } = call;
    const { code, message } = end.failure;
    if (end.done === false && !hasState) ledger.told(token, false);
    if (end.done === undefined && wasLost !== true && end.failure.done !== 'perhaps')
      this.#violation('callers-know', `nobody knows whether ${token} was done`);
    if (end.done === undefined) counts.unknown++;
    if (code === callFailures.withdrawn) counts.withdrawn++;
    else if (code === callFailures.gaveUp && this.#mayGiveUp(call)) counts.gaveUp++;
    else if (code === callFailures.perhapsDone && method === 'pay' && !hasState) counts.perhapsDone++;
    else if (code === callFailures.stateRefused && this.#options.hasStranger) counts.refused++;
    else if (code === callFailures.overloaded && method === 'count' && hasFullServer) counts.failed++;
    else if (method === 'fail' && code === 'no') counts.failed++;
    else if (message === brokenServer.message) counts.thrown++;
    else this.#violation('calls-fail-for-a-reason', `${method} failed: ${code}, ${message}`);
  }

  #violation(invariant: string, what: string): never {
    return this.#user.world.violation(invariant, `${this.#name}: ${what}`);
  }
}
