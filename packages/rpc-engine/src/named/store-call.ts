import type { Host, Timer } from '@rserpool/pool-engine';
import { runInContext } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { CallHandle, CallObserver, CallOrder, CallOutcome } from '../client/call-order.ts';
import type { CallSession } from '../client/call-session.ts';
import { clientFailure } from '../client/client-failures.ts';
import type { ClientFailureCode } from '../client/client-failures.ts';
import { randomName } from '../server/session-history.ts';
import { fromBase64 } from '../value-notes.ts';
import { EntryAccess } from './entry-access.ts';
import type { AccessOwner, EntryChange } from './entry-access.ts';
import type { HolderParts } from './holder-parts.ts';
import type { NamedSession } from './named-session.ts';
import type { Verdict } from './named-protocol.ts';

/** Below the default timeout, so that the caller learns the cause. */
const storePatienceMs = 8_000;
const storeIsBusy =
  'the holder has too many open operations at its store, or too many large sessions in memory';

/** What a call needs of its named session. */
export interface CallHome {
  readonly parts: HolderParts;
  readonly id: string;
  /** Whether this is the holder of one of the session's own calls. */
  has(holder: string): boolean;
  /** Whether its application has got the result of the call with this id, although that had gone on without it. */
  knowsAsDone(id: string): boolean;
  /** Another object for the same session, whose calls do not wait for those of this one. */
  sibling(): Pick<NamedSession, 'call' | 'upkeep'>;
  /** A call no longer keeps later ones waiting. */
  pump(): void;
  onEnded(call: StoreCall, outcome: CallOutcome): void;
}

/** What all operations on a named session share: a turn, access to the entry, questions to servers, and one end. */
export abstract class StoreCall implements AccessOwner, CallHandle {
  readonly order: CallOrder;
  readonly observer: CallObserver;
  /** Names it in the entry. */
  readonly holder: string;
  readonly access: EntryAccess;
  protected readonly home: CallHome;
  protected readonly host: Host;
  #progress: 'queued' | 'begun' | 'ended' = 'queued';
  /** At the servers, for a question. */
  #asking: CallSession | undefined;
  /** Defined while it waits for another call. */
  #pause: Timer | undefined;
  /** Limits its wait at the gate. */
  #gateTimer: Timer | undefined;
  readonly #onClosed: (() => void)[] = [];

  constructor(home: CallHome, order: CallOrder, observer: CallObserver) {
    this.home = home;
    this.order = order;
    this.observer = observer;
    this.host = home.parts.client.options.host;
    this.holder = randomName(this.host);
    this.access = new EntryAccess(home.parts, home.id, this);
  }

  get progress(): 'queued' | 'begun' | 'ended' {
    return this.#progress;
  }

  get patienceMs(): number {
    const { isDeadlineExplicit, deadlineMs = Infinity } = this.order;
    const hasTimeLeft =
      isDeadlineExplicit === true && deadlineMs < Infinity && this.host.nowMs() < deadlineMs;
    return hasTimeLeft && !this.isClosing ? Infinity : storePatienceMs;
  }

  /** What it waits for, unless that is a registrar or a connection. */
  get obstacle(): string | undefined {
    if (this.#progress === 'queued') return 'an earlier call of the session has not ended';
    if (this.home.parts.gate.isWaiting(this)) return storeIsBusy;
    if (this.#pause !== undefined) return 'another call is changing the session, or running its steps';
    return this.access.obstacle ?? this.#asking?.obstacle;
  }

  get nowMs(): number {
    return this.home.parts.wallClockMs();
  }

  cancel(): void {
    this.fail(callFailures.withdrawn);
  }

  stop(): void {
    this.cancel();
  }

  /** Its turn has come. */
  begin(): void {
    const { gate, pool } = this.home.parts;
    this.#progress = 'begun';
    gate.enter(this, () => {
      this.#gateTimer?.cancel();
      this.readNow();
    });
    if (!gate.isWaiting(this) || this.patienceMs === Infinity) return;
    this.#gateTimer = this.host.setTimer(this.patienceMs, () => {
      this.host.log('warn', 'store overloaded', { text: storeIsBusy, pool });
      const message = `${this.order.method}: ${storeIsBusy}, so the call has not run. Retry with backoff.`;
      this.fail({ code: callFailures.overloaded, message });
    });
  }

  /** @param onEnd is called once it has ended, perhaps at once */
  close(onEnd: () => void): void {
    if (this.#progress === 'ended') return onEnd();
    this.#onClosed.push(onEnd);
    if (this.#onClosed.length === 1) this.onClose();
  }

  onAccessFailed({ code, message }: CallFailure): void {
    this.fail({ code, message: `${this.order.method}: ${message}` });
  }

  /** Brings the state of the entry to the servers. */
  openSession(journal?: readonly Uint8Array[]): CallSession {
    const { state } = this.access.entry;
    const from = state === null ? undefined : { cookie: fromBase64(state), journal };
    return this.home.parts.client.session(from, this.home.id);
  }

  protected get isClosing(): boolean {
    return this.#onClosed.length > 0;
  }

  protected onClose(): void {
    this.fail(callFailures.closed);
  }

  /** Acts on the entry that has just been read. */
  protected abstract decide(): void;

  /** Whether anything may have come of the call. */
  protected get mayBeDone(): boolean {
    return this.access.doubt !== 'none';
  }

  protected get lastChange(): EntryChange | undefined {
    return undefined;
  }

  /**
   * Makes a call that runs no method. If that fails, this call fails too.
   * @param onRefused is called instead, if a server has answered with an error
   */
  protected ask(
    question: Pick<CallOrder, 'method' | 'input' | 'named' | 'page'>,
    onAnswer: (answer: { result: unknown; verdict: Verdict; cookie: Uint8Array | undefined }) => void,
    onRefused?: () => void,
  ): void {
    const { meta, deadlineMs = Infinity, isDeadlineExplicit = false, maxDeliveryAttempts } = this.order;
    const limits = { deadlineMs: isDeadlineExplicit ? deadlineMs : Infinity, isDeadlineExplicit };
    const session = (this.#asking = this.openSession(question.page?.journal));
    let verdict: Verdict | undefined;
    const onEnd = (outcome: CallOutcome): void => {
      if (this.#asking !== session) return;
      const { cookie } = session;
      this.#asking = undefined;
      session.close();
      if ('failure' in outcome && outcome.failure.isReply === true && onRefused !== undefined) onRefused();
      else if ('failure' in outcome) this.fail(outcome.failure);
      else if (verdict === undefined) this.fail(skippedByHook(question.method));
      else onAnswer({ result: 'result' in outcome ? outcome.result : undefined, verdict, cookie });
    };
    const { context } = this.observer;
    runInContext(context, () =>
      session.call(
        { ...question, ...limits, isByName: true, meta, maxDeliveryAttempts },
        { ...(context && { context }), onVerdict: (given) => (verdict = given), onEnd },
      ),
    );
  }

  protected readAgain(delayMs: number): void {
    this.observer.onWait?.();
    this.#pause = this.host.setTimer(delayMs, () => this.readNow());
  }

  /** Waits without reading the entry, until `readNow`. */
  protected pause(): void {
    this.observer.onWait?.();
    this.#pause = { cancel: () => undefined };
  }

  protected readNow(): void {
    runInContext(this.observer.context, () => this.access.read(() => this.#endPause()));
  }

  /** Gives up a question, a pause or a read. */
  protected interrupt(): void {
    const asking = this.#asking;
    this.#pause?.cancel();
    this.#asking = this.#pause = undefined;
    asking?.close();
  }

  protected fail(why: CallFailure | ClientFailureCode): void {
    const failure = typeof why === 'string' ? clientFailure(why, this.order.method) : why;
    this.end({ failure, done: this.mayBeDone ? undefined : false });
  }

  protected end(outcome: CallOutcome): void {
    if (this.#progress === 'ended') return;
    this.#progress = 'ended';
    this.interrupt();
    this.#gateTimer?.cancel();
    this.access.close(this.lastChange);
    this.home.parts.gate.leave(this);
    this.home.onEnded(this, outcome);
    this.observer.onEnd(outcome);
    this.home.pump();
    for (const onEnd of this.#onClosed) onEnd();
  }

  #endPause(): void {
    this.#pause = undefined;
    this.decide();
  }
}

function skippedByHook(method: string): CallFailure {
  return {
    code: 'access-denied',
    message: `${method}: an 'around' hook has answered without calling 'next', so the caller's permission is unknown. Let the hook pass this call on.`,
  };
}
