import type { CallObserver, CallOrder, CallOutcome } from '../client/call-order.ts';
import { randomName } from '../server/session-history.ts';
import { toBase64 } from '../value-notes.ts';
import { bytesOf, sortedForm } from '../values.ts';
import type { CallTry } from './call-try.ts';
import { FinishCall } from './finish-call.ts';
import type { ClosableCall, HolderParts } from './holder-parts.ts';
import { NamedCall } from './named-call.ts';
import { finishMethod } from './named-protocol.ts';
import type { CallHome, StoreCall } from './store-call.ts';
import { maxUnclaimedCalls } from './unclaimed-calls.ts';
import { UpkeepCall } from './upkeep-call.ts';

/** One holder's view of a named session. It only keeps its own calls in order: each of them reads the state from the store. */
export class NamedSession implements CallHome {
  readonly parts: HolderParts;
  readonly id: string;
  /** The oldest first. */
  readonly #calls: StoreCall[] = [];
  /** The call that the application knows as unfinished. Another holder may finish it, and its repeat must not then run as a new call. */
  #unfinished: NamedCall | undefined;
  /** The ids of the last calls that it knows as done, although it has stopped waiting for them. */
  #done: readonly string[] = [];
  #stateNumber = 0;
  #isClosed = false;

  constructor(parts: HolderParts, id: string) {
    this.parts = parts;
    this.id = id;
  }

  /** Grows with each change that its own calls have stored. */
  get stateNumber(): number {
    return this.#stateNumber;
  }

  /** Calls a method. The observer hears of it only after this has returned, unless the session is closed. */
  call(order: CallOrder, observer: CallObserver, attempt = this.firstTry(order)): NamedCall {
    return this.#add(new NamedCall(this, order, observer, attempt));
  }

  /** Makes `$unfinished`, `$abandon` or `$finish`. With any other method, it has the state sealed with the current key. */
  upkeep(order: CallOrder, observer: CallObserver): StoreCall {
    return this.#add(new (order.method === finishMethod ? FinishCall : UpkeepCall)(this, order, observer));
  }

  sibling(): NamedSession {
    return new NamedSession(this.parts, this.id);
  }

  /** The first repeat of the call that the application knows as unfinished resumes it. A `key` needs no such help. */
  firstTry(order: CallOrder): CallTry {
    const attempt = { caller: randomName(this.parts.client.options.host), tries: 0 };
    const earlier = this.#unfinished;
    if (earlier === undefined || order.key !== undefined || !isSameCall(earlier.order, order)) return attempt;
    this.#unfinished = undefined;
    return { ...attempt, resumes: earlier.id, resumesStopped: true, isRepeat: true };
  }

  /** The application has been told that this call is unfinished. */
  onReportedUnfinished(call: NamedCall): void {
    if (call.hasStoredSteps) this.#unfinished = call;
  }

  /** The application has got this call's result after all, so the same call is then a new one. */
  onReportedDone({ id }: NamedCall): void {
    if (this.#unfinished?.id === id) this.#unfinished = undefined;
    if (!this.knowsAsDone(id)) this.#done = [...this.#done, id].slice(-maxUnclaimedCalls);
  }

  knowsAsDone(id: string): boolean {
    return this.#done.includes(id);
  }

  /**
   * Calls without an answer fail. One whose steps have started still runs to its end, unless it is a stream.
   * @param onClosed is called when the others have stored what has come of them
   */
  close(onClosed: () => void = () => undefined): void {
    this.#isClosed = true;
    closeCalls(
      [...this.#calls].filter((call) => !(call instanceof NamedCall && call.outlivesSession())),
      onClosed,
    );
  }

  has(holder: string): boolean {
    return this.#calls.some((call) => call.holder === holder);
  }

  pump(): void {
    for (const [index, call] of this.#calls.entries()) {
      if (call.progress !== 'queued') continue;
      const methodCalls = this.#calls.slice(0, index).filter((earlier) => earlier instanceof NamedCall);
      const blocking = methodCalls.filter((earlier) => earlier.blocks(call));
      for (const earlier of blocking) earlier.giveWay();
      if (blocking.length > 0 || this.#isClosed) return;
      call.begin();
    }
  }

  onEnded(call: StoreCall, outcome: CallOutcome): void {
    this.#calls.splice(this.#calls.indexOf(call), 1);
    this.parts.calls.delete(call);
    if (call instanceof NamedCall && call.hasChanged) this.#stateNumber++;
    // A read does not tell the application that the unfinished call has ended.
    const showsEnd =
      call instanceof NamedCall ? call.hasEnded && call !== this.#unfinished : 'result' in outcome;
    if (showsEnd && call.access.entry.open?.id !== this.#unfinished?.id) this.#unfinished = undefined;
  }

  #add<Call extends StoreCall>(call: Call): Call {
    this.#calls.push(call);
    this.parts.calls.add(call);
    if (this.#isClosed || this.parts.client.isClosed) call.close(() => undefined);
    else this.pump();
    return call;
  }
}

function isSameCall(first: CallOrder, second: CallOrder): boolean {
  const textOf = ({ input }: CallOrder): string => toBase64(bytesOf(sortedForm(input)));
  return first.method === second.method && textOf(first) === textOf(second);
}

/** @param onClosed is called when all have ended, perhaps at once */
export function closeCalls(calls: Iterable<ClosableCall>, onClosed: () => void): void {
  // The last go first, so that none gets the turn of one that has ended.
  const closing = [...calls].reverse();
  let open = closing.length + 1;
  const onEnd = (): void => {
    if (--open === 0) onClosed();
  };
  for (const call of closing) call.close(onEnd);
  onEnd();
}
