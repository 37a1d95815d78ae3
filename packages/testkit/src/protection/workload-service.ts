import type { CallService, RunningCall, ServedCall } from '@rserpool/rpc-engine';
import type { Timer } from '@rserpool/pool-engine';
import { isDuring } from './workload.ts';
import type { Fault, Period, Workload } from './workload.ts';

/** The handlers of one server. A call's input is its index in the workload, and its result says whether the answer is useful. */
export class WorkloadService implements CallService {
  readonly methods: readonly string[];
  readonly newState = undefined;
  readonly once = new Set<string>();
  /** The lifetimes of handlers that outlived their timeout, or queued for a quarter of it. */
  readonly congestion: Period[] = [];
  readonly #workload: Workload;
  readonly #faults: readonly Fault[];
  readonly #nowMs: () => number;
  /** Queries that wait for a connection, oldest first. */
  readonly #waiting = new Set<() => void>();
  #usedConnections = 0;

  /** @param nowMs the time since the workload began */
  constructor(workload: Workload, server: number, nowMs: () => number) {
    this.methods = workload.scenario.methods.map(({ name }) => name);
    this.#workload = workload;
    this.#faults = workload.scenario.faults.filter(({ servers }) => servers.includes(server));
    this.#nowMs = nowMs;
  }

  hasMethod(): boolean {
    return true;
  }

  run(call: ServedCall): RunningCall {
    const planned = this.#workload.calls[Number(call.input)];
    if (planned === undefined) throw new Error(`The workload has no call ${String(call.input)}.`);
    if (this.#fault('useless')) call.done(false);
    else if (this.#fault('declines')) call.fail({ code: 'database-down', message: '', chosen: true });
    else if (planned.luck < (this.#fault('throws')?.share ?? 0)) call.fail({ code: 'failed', message: '' });
    else return this.#query(call, planned.workMs);
    return { onCancel: () => undefined, onCredit: () => undefined };
  }

  #fault<Kind extends Fault['kind']>(kind: Kind): (Fault & { kind: Kind }) | undefined {
    return this.#faults.find(
      (fault): fault is Fault & { kind: Kind } => fault.kind === kind && isDuring(fault, this.#nowMs()),
    );
  }

  #query(call: ServedCall, workMs: number): RunningCall {
    const { timeoutMs, handlersAbort } = this.#workload.scenario;
    const fromMs = this.#nowMs();
    let queryStartMs = Infinity;
    let query: Timer | undefined;
    let isRunning = true;
    let onLateEnd: (() => void) | undefined;
    const end = (answer: () => void): void => {
      if (!isRunning) return;
      isRunning = false;
      const untilMs = this.#nowMs();
      if (untilMs - fromMs > 0.99 * timeoutMs || Math.min(queryStartMs, untilMs) - fromMs > timeoutMs / 4)
        this.congestion.push({ fromMs, untilMs });
      this.#waiting.delete(start);
      query?.cancel();
      if (query !== undefined) this.#usedConnections--;
      this.#startQueries();
      onLateEnd?.();
      answer();
    };
    const start = (): void => {
      queryStartMs = this.#nowMs();
      const stallMs = (this.#fault('stalls')?.untilMs ?? queryStartMs) - queryStartMs;
      const queryMs = stallMs + workMs * (this.#fault('slow')?.factor ?? 1);
      query = call.host.setTimer(queryMs, () => end(() => call.done(true)));
    };
    if (!this.#fault('hangs')) this.#waiting.add(start);
    this.#startQueries();
    return {
      onCancel: () => {
        if (handlersAbort) call.host.setTimer(0, () => end(() => call.fail({ code: 'failed', message: '' })));
      },
      onCredit: () => undefined,
      outlives: (onEnd) => {
        onLateEnd = onEnd;
        return isRunning;
      },
    };
  }

  #startQueries(): void {
    for (const start of this.#waiting) {
      if (this.#usedConnections >= this.#workload.scenario.connections) return;
      this.#waiting.delete(start);
      this.#usedConnections++;
      start();
    }
  }
}
