import { callEndings, callFailures, memoryRejections } from '@rserpool/rpc-engine';
import type { CallEnding, CallMeter, CallScheduler, HeldBudget } from '@rserpool/rpc-engine';
import { Histogram, LabelCounter } from '@rserpool/pool/internal';
import type { MetricRegistry, RefusedStateReason, Sample, SessionMetrics } from '@rserpool/pool/internal';
import { RecentCalls } from './recent-calls.ts';

const boundsSeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** Clients choose the names that they call, so all that the server lacks share this label. */
const unknownMethod = '(unknown)';
/** A handler may make its codes of its input. Further ones of a method, and longer ones, share a label. */
const maxCodes = 32;
const maxCodeLength = 64;
const otherCode = '(other)';
const ownCodes = new Set<string>([...Object.values(callFailures), 'timeout']);

/** All begin at 0: of a counter that appears with its first event, Prometheus does not see that event. */
class MethodCounts {
  calls = 0;
  failovers = 0;
  unfinished = 0;
  recovered = 0;
  readonly errors: Map<string, number>;
  readonly outcomes = new LabelCounter('outcome', callEndings);
  readonly durations = new Histogram(boundsSeconds);
  readonly waits = new Histogram(boundsSeconds);

  constructor(likeliestCode: string) {
    this.errors = new Map([[likeliestCode, 0]]);
  }
}

/** Counts the calls of a server by method. */
export class CallMetrics implements CallMeter {
  readonly recent = new RecentCalls();
  readonly #methods: ReadonlyMap<string, MethodCounts>;
  readonly #unknown = new MethodCounts(callFailures.unknownMethod);
  #resumed = 0;
  /** Undefined without probes. */
  #sessions: SessionMetrics | undefined;

  constructor(methods: readonly string[]) {
    this.#methods = new Map(methods.map((method) => [method, new MethodCounts(callFailures.failed)]));
  }

  addTo(registry: MetricRegistry, scheduler: CallScheduler, sessions: SessionMetrics): void {
    this.#sessions = sessions;
    const all = new Map([...this.#methods, [unknownMethod, this.#unknown]]);
    registry.add('counter', 'calls_total', 'Calls that have arrived, by method', () =>
      [...all].map(([method, { calls }]) => [{ method }, calls]),
    );
    registry.add(
      'counter',
      'call_errors_total',
      'Calls that failed or were refused, by method and code',
      () =>
        [...all].flatMap(([method, { errors }]) =>
          [...errors].map(([code, count]): Sample => [{ method, code }, count]),
        ),
    );
    registry.add(
      'histogram',
      'call_duration_seconds',
      'From the arrival of a call to its answer or the end of its stream, by method',
      () => [...this.#methods].flatMap(([method, counts]) => counts.durations.samples({ method })),
    );
    registry.add(
      'counter',
      'call_failovers_total',
      'Calls that have arrived after another attempt, usually at a server that was lost, by method',
      () => [...this.#methods].map(([method, { failovers }]) => [{ method }, failovers]),
    );
    registry.add(
      'counter',
      'sessions_resumed_total',
      'Sessions that have arrived with a state, for example from another server or from a token',
      () => this.#resumed,
    );
    registry.add(
      'counter',
      'call_outcomes_total',
      'Calls by method, and by how they ended for their caller',
      () => [...all].flatMap(([method, { outcomes }]) => outcomes.samples({ method })),
    );
    registry.add(
      'histogram',
      'call_wait_seconds',
      'How long callers waited until they had a result or gave up, by method; without streams and uploads',
      () => [...this.#methods].flatMap(([method, { waits }]) => waits.samples({ method })),
    );
    registry.add(
      'gauge',
      'calls_running',
      'Calls that count against maxConcurrentCalls',
      () => scheduler.runningCalls,
    );
    registry.add('gauge', 'calls_queued', 'Calls that wait for room', () => scheduler.queuedCalls);
    this.#addStepCounters(registry);
  }

  /** All servers of a process share the budget, and so report the same figures. */
  addBudgetTo(registry: MetricRegistry, budget: HeldBudget): void {
    registry.add(
      'gauge',
      'memory_budget_used_ratio',
      "The share of the process's memory budget that states, journals and slow subscribers take; near 1, it refuses sessions",
      () => budget.usedBytes / budget.limitBytes,
    );
    registry.add(
      'counter',
      'memory_rejections_total',
      'What the process has refused or ended because that budget or its heap was full, by kind',
      () => memoryRejections.map((kind): Sample => [{ kind }, budget.rejections[kind]]),
    );
  }

  onUnfinished(method: string): void {
    this.#countsOf(method).unfinished++;
  }

  onRecovered(method: string): void {
    this.#countsOf(method).recovered++;
  }

  onCall(method: string, attempt: number): void {
    const counts = this.#countsOf(method);
    counts.calls++;
    if (attempt > 1) counts.failovers++;
  }

  /** @param given JavaScript handlers may have chosen anything */
  onError(method: string, given: unknown): void {
    const code = String(given);
    const { errors } = this.#countsOf(method);
    const hasRoom = errors.size < maxCodes && code.length <= maxCodeLength;
    const label = errors.has(code) || ownCodes.has(code) || hasRoom ? code : otherCode;
    errors.set(label, (errors.get(label) ?? 0) + 1);
  }

  onAnswer(method: string, tookMs: number): void {
    this.#countsOf(method).durations.observe(tookMs / 1_000);
  }

  onOutcome(method: string, outcome: CallEnding, waitedMs: number | undefined): void {
    const { outcomes, waits } = this.#countsOf(method);
    outcomes.count(outcome);
    if (waitedMs !== undefined) waits.observe(waitedMs / 1_000);
    this.recent.onOutcome(outcome, waitedMs);
  }

  onResume(): void {
    this.#resumed++;
  }

  onStateRefused(reason: RefusedStateReason): void {
    this.#sessions?.refusedStates.count(reason);
  }

  #addStepCounters(registry: MetricRegistry): void {
    registry.add(
      'counter',
      'calls_unfinished_total',
      'Calls that stopped between their steps, because they failed or were abandoned by their caller, by method',
      () => [...this.#methods].map(([method, { unfinished }]) => [{ method }, unfinished]),
    );
    registry.add(
      'counter',
      'calls_recovered_total',
      'Unfinished calls that their caller has made again and completed, by method',
      () => [...this.#methods].map(([method, { recovered }]) => [{ method }, recovered]),
    );
  }

  #countsOf(method: string): MethodCounts {
    return this.#methods.get(method) ?? this.#unknown;
  }
}
