import type { LogLevel } from '@rserpool/pool-engine';
import { sessionIdMeta, stepFields } from '@rserpool/rpc-engine';
import { callAuditEvents } from '@rserpool/pool/internal';
import { isTerminalError } from '../server/inner-errors.ts';
import { startedStepsOf } from './running-step.ts';
import type { StepContext } from './step-context.ts';
import type { StepMonitor } from './step-monitor.ts';

/**
 * Tells operators when a call stops between its steps, and when such a call finishes later. Only the caller has the journal, so this is the
 * only trace of, say, an order that was charged and not shipped. Both entries have the call's key, and may come from different servers.
 */
export class UnfinishedReport {
  readonly #context: StepContext;
  readonly #monitor: StepMonitor;
  #isReported = false;
  /** The handler's last exception was neither its own CallError nor the end of a stream that its reader has left. */
  #isErrorUnexpected = false;

  constructor(context: StepContext, monitor: StepMonitor) {
    const { journal, log } = context;
    this.#context = context;
    this.#monitor = monitor;
    // The mark tells the server that finishes the call, which may be another one.
    if (journal.origin === 'retry') log.mark('retried');
    // A call that is cut off gets `onCancel` right after its journal closes, and that knows the reason.
    journal.onClose = () =>
      void Promise.resolve().then(() => context.cancellation.context.run(() => this.#onEnd()));
  }

  onThrown(thrown: unknown): void {
    this.#isErrorUnexpected = !isTerminalError(thrown) && thrown !== this.#context.stopError();
  }

  onCancel(hasMoved: boolean): void {
    const { journal, status } = this.#context;
    const { runningStep } = status;
    if (journal.isFinished) return;
    const isServerStopping = journal.isClosed && this.#monitor.stopSignal?.aborted === true;
    if (hasMoved || isServerStopping || journal.awaitsRoamingHolder)
      this.#reportOnce(
        'debug',
        'call moved',
        'The caller is expected to continue the call at another server.',
      );
    else
      this.#onUnfinished(
        `The caller left or timed out${runningStep === undefined ? '' : ` during step '${runningStep}'`}.`,
      );
  }

  #onEnd(): void {
    const { journal, log, served } = this.#context;
    const text = 'A call that was interrupted has finished.';
    const advice = this.#isErrorUnexpected ? ' To finish a call with an error, throw a CallError.' : '';
    const cause =
      served.departure === undefined ? `The call failed.${advice}` : 'The caller stopped the call.';
    if (!journal.isFinished) this.#onUnfinished(cause);
    else if (journal.outcome === 'threw' && this.#isErrorUnexpected)
      return; // its remaining steps will never run
    else if (log.hasMark('retried')) {
      if (this.#reportOnce('warn', callAuditEvents.recovered, text))
        this.#monitor.meter?.onRecovered(served.method);
    } else if (journal.origin === 'reconnect') this.#reportOnce('warn', callAuditEvents.recovered, text);
    else if (journal.origin === 'failover') this.#reportOnce('info', callAuditEvents.recovered, text);
  }

  #onUnfinished(reason: string): void {
    const { log, served } = this.#context;
    const text = `${reason} Its started steps may have had effects, and the rest run only when the call is resumed.`;
    if (this.#reportOnce('warn', callAuditEvents.unfinished, text) && !log.hasMark('retried'))
      this.#monitor.meter?.onUnfinished(served.method);
  }

  /** @returns false if the call was reported before, or if none of its steps can have run */
  #reportOnce(level: LogLevel, event: string, text: string): boolean {
    const { served, call, journal, log, cancellation } = this.#context;
    if (this.#isReported || journal.isUnused) return false;
    this.#isReported = true;
    cancellation.context.run(() =>
      served.host.log(level, event, {
        text,
        pool: call.pool,
        method: served.method,
        key: served.key,
        ...(served.isNamed && { session: served.meta[sessionIdMeta] }),
        ...(event === callAuditEvents.recovered && { outcome: journal.outcome }),
        ...stepFields(startedStepsOf(log, served.key)),
      }),
    );
    return true;
  }
}
