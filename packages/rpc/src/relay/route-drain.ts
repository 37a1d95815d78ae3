import { type ClosableCall, closeCalls } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import {
  Departure,
  deferred,
  defaultDrainTimeoutMs,
  drainOnSignals,
  isListenerArgument,
  milliseconds,
  waitUntilEmpty,
  workShare,
} from '@rserpool/pool/internal';
import type { Initiator, Leaver, SignalOptions } from '@rserpool/pool/internal';
import { AsyncContext, nextTurn, sleep } from '@rserpool/runtime';
import type { PageRelay } from './page-relay.ts';

/** The part of a drain's time after which streams move, as with `serve`. */
const streamShare = 0.5;
const pollMs = 10;

/** A hot reload may evaluate this package again. All copies use the function of the first, so that the process keeps one listener. */
const sharedKey = Symbol.for('rserpool.route-signals.1');
const watchSignals = ((globalThis as Record<symbol, typeof drainOnSignals | undefined>)[sharedKey] ??=
  drainOnSignals);

/** Nothing closes a route, so signals concern it until it is garbage-collected. */
const collected = new FinalizationRegistry<AbortController>((watching) => watching.abort());

interface DrainParts {
  readonly host: Host;
  readonly relay: PageRelay;
  /** In named sessions. Those of `route.session` have no page to take them elsewhere, so they may still begin during a drain. */
  readonly calls: ReadonlySet<ClosableCall>;
  /** Running steps, and handlers that are unwinding. */
  readonly work: ReadonlySet<Promise<unknown>>;
}

interface DrainOptions extends SignalOptions {
  readonly drainTimeoutMs?: number | undefined;
}

/** The graceful shutdown of one `handler`, begun by a signal or by the application. It never touches the application's HTTP server. */
export class RouteDrain {
  readonly #parts: DrainParts;
  readonly #timeoutMs: number;
  readonly #departure = new Departure();

  constructor(parts: DrainParts, options: DrainOptions) {
    this.#parts = parts;
    this.#timeoutMs = options.drainTimeoutMs ?? defaultDrainTimeoutMs;
    // The process must not keep the request in which the application has created the route.
    AsyncContext.root.run(() => RouteDrain.#watch(this, options));
  }

  get hasBegun(): boolean {
    return this.#parts.relay.isDraining;
  }

  /** Static, so that its closures, which the process holds, have no strong reference to the route. */
  static #watch(watched: RouteDrain, options: SignalOptions): void {
    const weak = new WeakRef(watched);
    const watching = new AbortController();
    const partsOf = (drain = weak.deref()): DrainParts | undefined => drain && drain.#parts;
    const leave = async (drain = weak.deref()): Promise<Initiator> => (drain ? drain.#bySignal() : 'signal');
    const leaver: Leaver = {
      signal: watching.signal,
      isGuest: true,
      onSignal: () => partsOf()?.relay.turnPagesAway(),
      leave,
    };
    watched.#departure.finished.addEventListener('abort', () => watching.abort());
    collected.register(watched, watching);
    watchSignals(leaver, options, (...entry) => partsOf()?.host.log(...entry));
  }

  /** @throws RSerPoolError invalid-argument */
  async byApplication(timeoutMs = this.#timeoutMs): Promise<void> {
    if (isListenerArgument(timeoutMs)) return this.byApplication();
    milliseconds(timeoutMs, 'timeoutMs');
    await this.#departure.byApplication(this.#drain(timeoutMs));
  }

  #bySignal(): Promise<Initiator> {
    return this.#departure.bySignal((replaced) => this.#drain(this.#timeoutMs, replaced));
  }

  /** @param replaced aborted when the application's own drain takes over */
  async #drain(timeoutMs: number, replaced?: AbortSignal): Promise<void> {
    const { host, relay, calls } = this.#parts;
    const over = deferred();
    const limitAtMs = host.nowMs() + timeoutMs;
    const timers = [
      host.setTimer(streamShare * timeoutMs, () => relay.moveRuns('streams')),
      host.setTimer(workShare * timeoutMs, () => {
        relay.moveRuns('all');
        closeCalls(calls, () => undefined);
        // Only now, since timers that are all overdue may fire in any order.
        timers.push(host.setTimer(Math.max(0, limitAtMs - host.nowMs()), () => over.resolve()));
      }),
    ];
    replaced?.addEventListener('abort', () => over.resolve());
    relay.turnPagesAway();
    await Promise.race([over.promise, finishWork(this.#parts, limitAtMs)]);
    for (const timer of timers) timer.cancel();
  }
}

async function finishWork({ host, relay, calls, work }: DrainParts, limitAtMs: number): Promise<void> {
  await relay.runsEnded();
  while (calls.size > 0 && host.nowMs() < limitAtMs) await sleep(pollMs);
  // The server learns of a run's end in a later turn, and the framework has yet to send the last frames.
  await nextTurn().then(nextTurn);
  await waitUntilEmpty(work, Infinity);
}
