import type { CallFailure } from '../call-failures.ts';
import type { CallObserver, CallOrder, CallOutcome } from '../client/call-order.ts';
import { randomName } from '../server/session-history.ts';
import { encodeValue } from '../values.ts';
import type { NamedCall } from './named-call.ts';
import { unfinishedMethod } from './named-protocol.ts';
import type { FinishingMode } from './named-protocol.ts';
import { isFinishable } from './session-entry.ts';
import { StoreCall } from './store-call.ts';
import type { FoundCall } from './upkeep-call.ts';

/**
 * `$finish`: resumes the session's call with steps if nobody runs it, and drops its answer. The hooks first decide, by this caller's `meta`,
 * whether it may. The result says whether the call has ended, and is false if there was none to finish. If this is cancelled, that call goes on.
 */
export class FinishCall extends StoreCall {
  protected decide(): void {
    const { open } = this.access.entry;
    if (open === undefined || !isFinishable(open, this.nowMs)) return this.end({ result: false });
    const { meta, page, maxDeliveryAttempts } = this.order;
    const common = { meta, page, maxDeliveryAttempts };
    const onFound = (outcome: CallOutcome): void => {
      if (!('result' in outcome)) return this.end(outcome);
      const found = outcome.result as FoundCall | undefined;
      if (found !== undefined && found.id !== open.id) return this.end({ result: false });
      if (found?.isPermitted !== true) return this.#onHidden(open.id);
      this.#resume(
        open.id,
        { ...common, method: found.method, input: encodeValue(found.input, 'input') },
        'as-caller',
      );
    };
    this.home.sibling().upkeep({ ...common, method: unfinishedMethod }, this.#observerOf(onFound));
  }

  #resume(id: string, order: CallOrder, finishes: FinishingMode): void {
    const onEnd = (outcome: CallOutcome): void => {
      // A client that is closed ends the call before this has it.
      if (call?.wasRejected === true && finishes === 'as-caller') this.#resume(id, order, 'for-caller');
      else this.end(call?.hasEnded === true ? { result: true } : outcome);
    };
    const attempt = { caller: randomName(this.host), tries: 0, resumes: id, finishes };
    let call: NamedCall | undefined = undefined;
    call = this.home.sibling().call(order, this.#observerOf(onEnd), attempt);
  }

  /** The call has ended meanwhile, or the caller may not resume it. */
  #onHidden(id: string): void {
    if (this.progress === 'ended') return;
    this.access.read(() =>
      this.access.entry.open?.id === id ? this.fail(notPermitted(this.order)) : this.end({ result: false }),
    );
  }

  #observerOf(onEnd: CallObserver['onEnd']): CallObserver {
    const { observer } = this;
    const { context } = observer;
    // A default timeout counts from the last step.
    return { ...(context && { context }), onJournal: () => observer.onJournal?.(), onEnd };
  }
}

function notPermitted({ method }: CallOrder): CallFailure {
  const message = `${method}: this caller may not use the method of the unfinished call`;
  return { code: 'access-denied', message };
}
