import type { Host } from '@rserpool/pool-engine';
import { encodeUtf8, runInContext } from '@rserpool/pool-engine/internal';
import type { ExecutionContext } from '@rserpool/pool-engine/internal';
import { abortedMidway, callFailures, timedOutInQueue } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { sealMethod, uploadWindow } from '../call-messages.ts';
import type { CallHead, CallMeta, CallStatus, CancelRequest, Departure, Received } from '../call-messages.ts';
import { sessionIdMeta } from '../named/named-protocol.ts';
import type { EncodedValue } from '../values.ts';
import type { Admission } from './admission/admission.ts';
import { CallTally, endingOf } from './call-ending.ts';
import type { CallEnding } from './call-ending.ts';
import type { CallInput } from './call-input.ts';
import { CallWork } from './call-work.ts';
import { graceMs } from './client-link.ts';
import type { ClientLink, LinkedCall } from './client-link.ts';
import { encodeFailure, encodeResult } from './encode-reply.ts';
import type { ResultForm } from './encode-reply.ts';
import type { CallPhase, HostedCall, HostedSession } from './hosted-session.ts';
import type { Journal } from './journal.ts';
import { prepareSave } from './prepare-save.ts';
import type { RunningCall, ServedCall } from './served-call.ts';
import type { Continuation } from './stream-position.ts';
import { usageError } from '../diagnoses.ts';
import { reportException, unserialisable } from './application-exceptions.ts';

/** What a waiting call costs beside its input. */
const waitingCallBytes = 512;

/**
 * The server's state machine of a call.
 *
 *     waiting → starting → running → streaming       any phase can end in `over`; most calls skip `starting`
 *
 * - `waiting`: for its turn in its session, or for room at the server. Its input counts against its connection.
 * - `starting`: it has room, and waits until the client holds the defaults of a new state. It has no handler yet.
 * - `running`: its journal arrives, its handler works, and other calls of its session wait.
 * - `streaming`: it counts among the open streams, and other calls go on beside it. It keeps its room until its first item.
 * - `over`: its link has forgotten it, and what its handler still does is ignored. That handler keeps its room for a grace period.
 */
export class IncomingCall implements ServedCall, HostedCall, LinkedCall {
  readonly head: CallHead;
  readonly sentAtMs: number;
  readonly #link: ClientLink;
  readonly #session: HostedSession;
  readonly #work: CallWork;
  readonly #input: CallInput;
  readonly #readAtMs: number;
  readonly #tally: CallTally;
  /** Taken on arrival, because a queued call is started by whichever call ends before it. */
  readonly #context: ExecutionContext | undefined;
  #phase: CallPhase = 'waiting';
  #readyAtMs: number;
  #deadlineMs: number;
  #admission: Admission | undefined;
  #cancelledAtMs = Infinity;
  #departure: Departure | undefined;
  /** It counts as refused, whether it then fails or moves. */
  #isShed = false;
  /** Its default time is over, and it waits for the client's next word: a call is cancelled, and a stream is taken. */
  #isParked = false;
  #awaitsOwner: boolean;
  #namedMeta: CallMeta | undefined;
  #handler: RunningCall | undefined;
  /** Parts of an upload that have come, and the credit for them. */
  #parts = 0;
  #partsAllowed = 0;

  constructor(head: CallHead, input: CallInput, link: ClientLink, session: HostedSession) {
    this.#awaitsOwner = link.options.service.hasOwners === true;
    this.head = this.#awaitsOwner ? { ...head, key: head.ownerKey ?? head.key } : head;
    this.#link = link;
    this.#session = session;
    this.#work = new CallWork(this, input.encoded, link, session);
    this.#input = input;
    this.#context = link.options.requestContext?.();
    this.#departure = head.departure;
    this.#readAtMs = link.options.host.nowMs();
    this.#readyAtMs = this.sentAtMs = link.sentAtMs(head.at, this.#readAtMs);
    this.#deadlineMs = this.#readyAtMs + (head.left ?? Infinity);
    this.#tally = new CallTally(this, link.meterOf(head.method));
    link.addCall(this, this.#sizeBytes);
  }

  get phase(): CallPhase {
    return this.#phase;
  }

  get method(): string {
    return this.head.method;
  }

  get input(): unknown {
    return this.#input.value;
  }

  get attempt(): number {
    return this.head.attempt;
  }

  get meta(): CallMeta {
    const { named } = this.#session;
    if (named === undefined) return this.head.meta ?? {};
    return (this.#namedMeta ??= { ...this.head.meta, [sessionIdMeta]: named.id });
  }

  get isNamed(): boolean {
    return this.#work.access !== undefined;
  }

  get isCheck(): boolean {
    return this.isNamed && this.head.named?.checks === true;
  }

  get finishing(): ServedCall['finishing'] {
    return this.isNamed ? this.head.named?.finishes : undefined;
  }

  get upload(): string | undefined {
    return this.head.upload;
  }

  get hasSession(): boolean {
    return this.head.session !== undefined;
  }

  get isResumable(): boolean {
    const { page, key, ownerKey } = this.head;
    // A relay gives every call of a page a `key`. Only one that the page has chosen comes with an `ownerKey`.
    const chosenKey = page === undefined ? key : ownerKey;
    return this.#link.options.service.newState !== undefined || chosenKey !== undefined;
  }

  get identity(): string | undefined {
    return this.#link.connection.identity;
  }

  get readyAtMs(): number {
    return this.#readyAtMs;
  }

  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  get isPatient(): boolean {
    const { journal, received, mayMove, firm, left } = this.head;
    const continuesStream = received > 0 || (mayMove === true && left === undefined);
    return journal === true || continuesStream || (firm === true && left === undefined);
  }

  get isDeadlineFirm(): boolean {
    return this.head.firm === true;
  }

  /** A third of the time after which the client takes a silent server for dead. */
  get maxBlockMs(): number {
    return this.#link.hello.workingMs;
  }

  get remainingMs(): number {
    return this.#deadlineMs - this.#link.options.host.nowMs();
  }

  get timeoutMs(): number {
    return this.head.left ?? Infinity;
  }

  get cancelledAtMs(): number {
    return this.#cancelledAtMs;
  }

  get blocksOthers(): boolean {
    return this.#session.hasWaiting;
  }

  get key(): string {
    if (this.#awaitsOwner)
      throw usageError(
        `${this.method}: 'call.key' depends on the owner, which is not known yet. Read it in the handler, or in a hook after 'await next()'.`,
      );
    return this.#work.identity.readKey();
  }

  get received(): number {
    return this.#work.progress.position.start;
  }

  get mayBegin(): boolean {
    return this.#work.mayBegin;
  }

  get host(): Host {
    return this.#link.options.host;
  }

  get hasEffects(): boolean {
    return this.#work.hasEffects;
  }

  get journal(): Journal | undefined {
    return this.#work.journal;
  }

  get departure(): Departure | undefined {
    return this.#departure;
  }

  get isStream(): boolean {
    return this.#tally.isStream;
  }

  get #sizeBytes(): number {
    return (this.#input.encoded?.length ?? 0) + waitingCallBytes;
  }

  /** A stream that was cancelled without its reader leaving, as by a timeout, commits nothing. So it can be repeated. */
  get #isUndone(): boolean {
    return this.#phase === 'streaming' && this.#cancelledAtMs < Infinity && this.#departure === undefined;
  }

  get #isOver(): boolean {
    return this.#phase === 'over';
  }

  // Its session and the scheduler move it on.

  onTurn(nowMs: number): void {
    this.#readyAtMs = nowMs;
  }

  defer(nowMs: number): boolean {
    this.#isParked = this.head.firm !== true && nowMs >= this.#deadlineMs;
    if (this.#isParked || this.#link.defer(this)) return true;
    if (this.#input.reserveToRun()) return false;
    this.#input.waitToRun(
      () => this.#link.options.scheduler.add(this),
      () => this.shed(),
    );
    return true;
  }

  shed(): void {
    if (this.remainingMs <= 0) {
      this.fail(timedOutInQueue(this.method));
      return;
    }
    this.#countAsShed();
    this.#session.shed(this);
  }

  start(admission: Admission): void {
    const handsOver = this.#session.owesDefaults && this.method !== sealMethod;
    this.#admission = admission;
    if (this.upload !== undefined) admission.ignoreDuration(); // its caller sets the pace
    this.#enter(handsOver ? 'starting' : 'running', admission.startedAtMs);
    if (handsOver) this.#session.answer('progress', this.head.id, undefined, { commit: 'defaults' });
    else this.#run();
  }

  onOthers(): void {
    this.#work.onOthers();
  }

  abandon(failure?: CallFailure, hasMoved = false): void {
    if (failure === undefined) this.#enter('over');
    else this.fail(failure);
    this.#handler?.onCancel(hasMoved);
  }

  // What its client sends.

  /** Only the reader of a stream sends that, who waits without limit. */
  onTake(taken: number): void {
    if (this.head.firm !== true && this.#phase === 'waiting') this.#deadlineMs = Infinity;
    this.onCredit(taken);
    if (!this.#isParked) return;
    this.#isParked = false;
    this.#link.options.scheduler.add(this);
  }

  onCredit(taken: number): void {
    if (taken < Infinity) this.journal?.onTaken(taken);
    this.#work.onCredit(taken);
    if (this.#work.hasCredit) this.#handler?.onCredit();
  }

  onAck(): void {
    if (this.#phase !== 'starting') return;
    this.#session.onDefaultsHeld();
    this.#phase = 'running'; // it keeps its room
    this.#run();
  }

  onPart(received: Received<unknown>, done: boolean): void {
    if (++this.#parts > this.#partsAllowed) {
      this.abandon({ code: callFailures.failed, message: 'the client sent an unrequested upload part' });
      return;
    }
    const part = this.#input.admitPart(received, done);
    if (part === undefined) {
      const message = `${this.method}: the server has no memory left for this upload; retry later, or send smaller parts`;
      this.abandon({ code: callFailures.overloaded, message, done: 'perhaps' });
      return;
    }
    this.#work.identity.onPart(received.encoded);
    this.#handler?.onPart?.(part);
  }

  cancel({ departure, timedOut, now }: CancelRequest): void {
    if (now === true) return this.abandon(abortedMidway());
    this.#tally.count(timedOut === true ? 'timeout' : 'cancelled');
    this.#departure = departure;
    if (timedOut === true) this.#onCallerTimeout();
    if (this.journal?.isUnused === true && (departure?.items ?? 0) === 0) {
      this.journal.outcome = 'withdrawn';
      this.abandon({ code: callFailures.withdrawn, message: 'the call was aborted before its first step' });
      return;
    }
    // Its client limits the time in which it has to end, and then cancels it again.
    if (departure !== undefined && (this.journal !== undefined || this.head.journal === true)) {
      this.#handler?.onDeparture?.();
      this.onCredit(Infinity);
      return;
    }
    if (this.#handler === undefined) {
      this.fail({ code: callFailures.withdrawn, message: 'the call was aborted before its handler started' });
      return;
    }
    this.#cancelledAtMs = Math.min(this.#cancelledAtMs, this.#link.options.host.nowMs());
    this.#work.onCancel();
    this.#handler.onCancel();
    this.onCredit(Infinity); // nobody takes items any more, and its handler may be waiting for that
  }

  // What its handler does.

  claim(owner: string | undefined): boolean {
    if (this.#isOver || this.#work.access?.mayClaim(owner) === false) return false;
    const name = owner === undefined ? owner : this.#link.options.digest(encodeUtf8(owner));
    this.#awaitsOwner = false;
    this.#work.identity.owner = name;
    return (this.#session.kept ?? this.journal)?.claim(name) !== false;
  }

  checkKey(): CallFailure | undefined {
    return this.#work.checkKey();
  }

  onOutcome(listener: (outcome: CallEnding) => void): void {
    this.#tally.listen(listener);
  }

  deleteSession(): void {
    if (this.#work.access !== undefined) this.#work.access.deletesSession = true;
  }

  beginJournal(): void {
    const failure = this.#isOver ? undefined : this.#work.beginJournal();
    if (failure !== undefined) this.abandon(failure);
    else this.#onSteps();
  }

  onStep(timeoutMs: number | undefined): ((hasThrown: boolean) => void) | undefined {
    const { firm, left } = this.head;
    if (timeoutMs !== undefined) return this.#admission?.onStep(timeoutMs);
    if (firm === true) return undefined; // the call is judged as a whole
    return this.#admission?.onStep(this.#phase === 'streaming' ? undefined : (left ?? Infinity));
  }

  sendStatus(status: CallStatus): void {
    if (!this.#isOver) this.#session.answer('progress', this.head.id, undefined, { status }, false);
  }

  continues(continuation: Continuation = 'skipping'): void {
    this.#work.progress.position.continues(continuation);
    this.onMayBeQuiet();
  }

  onMayBeQuiet(): void {
    if (this.#phase !== 'streaming') return;
    this.#admission?.freeRoom();
    if (this.#work.isLive && this.head.firm !== true) this.#admission?.ignoreDuration();
  }

  restart(runsAgain: boolean): object {
    this.#input.reset();
    return this.#work.restart(runsAgain);
  }

  beginStream(isPaced: boolean): boolean {
    this.#tally.isStream = true;
    if (this.#phase !== 'running') return !this.#isOver;
    const { scheduler } = this.#link.options;
    if (!scheduler.addStream()) {
      this.#rejectStream(scheduler.limits.maxStreams);
      return false;
    }
    if (this.head.firm !== true) this.#deadlineMs = Infinity;
    this.#work.beginStream(isPaced);
    this.#admission?.onStream();
    if (this.journal !== undefined) this.#onSteps();
    this.#enter('streaming');
    if (this.#work.isLive) this.onMayBeQuiet();
    this.#session.onStream(this);
    return true;
  }

  item(value: unknown, flushesLater = false): boolean {
    if (!flushesLater) this.journal?.flush();
    const failure = this.beginStream(false) ? this.#work.item(this.#link.encodeItem(value)) : undefined;
    if (failure !== undefined) this.abandon(failure);
    else if (!this.#isOver) this.#admission?.onItem();
    return this.#isOver || this.#work.hasCredit; // one that is over need not wait for anything
  }

  pull(taken: number): void {
    if (this.#isOver || this.#partsAllowed - taken > uploadWindow / 2) return;
    this.#partsAllowed = taken + uploadWindow;
    this.#link.send({ type: 'pull', id: this.head.id, taken });
  }

  done(result: unknown): void {
    this.journal?.flush();
    if (this.#isUndone) this.fail(abortedMidway());
    if (this.#isOver || this.#endAsBefore()) return;
    let value: EncodedValue;
    let form: ResultForm | undefined;
    try {
      ({ value, form } = encodeResult(this.#link.options.service.packer, this.method, result));
    } catch (thrown) {
      this.fail(unserialisable(this.#link.options, thrown));
      return;
    }
    this.#work.commit((failure) => (failure ? this.fail(failure) : this.#end('result', value, form)));
  }

  fail(failure: CallFailure, obeysSignal = false): void {
    this.journal?.flush();
    if (this.#isOver || this.#endAsBefore()) return;
    const value = encodeFailure({ ...failure, done: this.#work.doneAfter(failure) });
    const isByCaller = obeysSignal || failure.code === callFailures.withdrawn;
    const cause = isByCaller ? this.#tally.outcome : undefined;
    const code = cause === 'timeout' ? cause : failure.code;
    if (!this.#isShed && cause !== 'cancelled') this.#link.meterOf(this.method)?.onError(this.method, code);
    this.#tally.count(endingOf(failure));
    this.#end('error', value);
  }

  /** @returns false unless the call repeats one whose answer the state has kept */
  #endAsBefore(): boolean {
    const answer = this.#work.keptAnswer;
    if (answer !== undefined) this.#end(answer.type, answer.value);
    return answer !== undefined;
  }

  #countAsShed(): void {
    this.#link.meterOf(this.method)?.onError(this.method, callFailures.overloaded);
    this.#isShed = true;
    this.#tally.count('refused');
  }

  /** Its handler has been called, so only a stream that is failing over anyway tries another server. */
  #rejectStream(maxStreams: number): void {
    if (this.#session.canMove(this)) {
      this.#countAsShed();
      this.#session.moveStream(this);
      return;
    }
    const message = `${this.method}: the server has reached its limit of ${maxStreams} open streams. Raise 'maxStreams', or add servers.`;
    this.fail({ code: callFailures.overloaded, message });
  }

  #run(): void {
    const runHandler = (): void => runInContext(this.#context, () => this.#runHandler());
    const failure = this.#work.findJournal();
    if (failure !== undefined) this.fail(failure);
    else if (this.journal === undefined) runHandler();
    else {
      this.#onSteps();
      if (this.#departure !== undefined) this.onCredit(Infinity);
      this.journal.load(this.#session.kept !== undefined, runHandler);
    }
  }

  /** A timeout before the declared deadline is that of a signal. */
  #onCallerTimeout(): void {
    const waitedMs = this.host.nowMs() - this.sentAtMs;
    if (waitedMs >= 0.9 * (this.head.left ?? Infinity)) return;
    if (this.#admission === undefined) this.#link.options.scheduler.onTimeoutInQueue(this);
    else this.#admission.onCallerTimeout();
  }

  /** The default timeout counts from the last step, so each step is judged by itself. In a named session, steps outlive any deadline. */
  #onSteps(): void {
    if (this.head.firm === true && !this.isNamed) return;
    this.#deadlineMs = Infinity;
    this.#admission?.ignoreDuration();
  }

  #seal(): void {
    // No hook runs here. Whoever can write to the store may have a state sealed again, but a page may cause no write that way.
    if (this.head.named?.isOfPage !== true) this.#work.access?.admit();
    const failure = prepareSave(this.#session, this.head, this.#input.encoded, this.host);
    if (failure === undefined) this.done(undefined);
    else this.fail(failure);
  }

  #runHandler(): void {
    let state: object;
    try {
      state = this.#work.begin();
    } catch (thrown) {
      const reason = reportException(this.#link.options, 'no state made', thrown);
      this.fail({ code: callFailures.failed, message: `the constructor threw: ${reason}` });
      return;
    }
    if (this.method === sealMethod) this.#seal();
    else this.#handler = this.#link.options.service.run(this, state);
  }

  #end(type: 'result' | 'error', value: EncodedValue, form?: ResultForm): void {
    const last = { type, value, form };
    const details = this.#work.finish(last);
    const told = this.#work.access?.verdictOn(last);
    if (told !== undefined) this.#session.answer('progress', this.head.id, told.answer, told.details, false);
    this.#session.onEnd(this, type, value, form === undefined ? details : { ...details, ...form });
    const nowMs = this.#link.options.host.nowMs();
    if (!this.#isShed) this.#link.meterOf(this.method)?.onAnswer(this.method, nowMs - this.#readAtMs);
    this.#tally.count('ok', nowMs);
    this.#enter('over', nowMs);
    this.#session.goOn();
  }

  /** Gives back the room that the last phase took. */
  #enter(phase: CallPhase, nowMs = this.#link.options.host.nowMs()): void {
    const link = this.#link;
    const { scheduler } = link.options;
    const last = this.#phase;
    if (phase === 'over') this.#tally.count('moved', nowMs);
    this.#phase = phase;
    if (phase === 'over') {
      link.removeCall(this);
      this.#work.stop();
    }
    if (last === 'streaming') scheduler.removeStream();
    if (phase === 'over' && last !== 'over') this.#release(nowMs);
    if (last !== 'waiting') return;
    scheduler.remove(this);
    link.onWaited(this.#sizeBytes, nowMs - this.#readAtMs);
  }

  /** A handler that outlives its call still counts as load. */
  #release(nowMs: number): void {
    const admission = this.#admission;
    if (this.#input.releaseAfter(this.#handler, () => admission?.finish()))
      admission?.keepRoomUntil(Math.min(nowMs, this.#cancelledAtMs) + graceMs.alone);
    else admission?.finish(this.#tally.isCutShort, nowMs);
  }
}
