import { callFailures, leftDuringReplay } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { streamWindow } from '../call-messages.ts';
import type { AnswerDetails } from '../call-messages.ts';
import { checksumAlgorithmOf } from '../item-checksum.ts';
import type { Fields } from '../state-fields.ts';
import type { EncodedValue } from '../values.ts';
import { CallIdentity } from './call-identity.ts';
import { CallProgress } from './call-progress.ts';
import type { ClientLink } from './client-link.ts';
import { entryOfNoChange, entryOfStop } from './finished-keys.ts';
import type { HostedCall, HostedSession } from './hosted-session.ts';
import { Journal } from './journal.ts';
import { claimHeldJournal, claimNewJournal } from './journal-claim.ts';
import type { Claimant } from './journal-claim.ts';
import { keySchemeOf } from './key-scheme.ts';
import { NamedAccess } from './named-access.ts';
import { blockedBy } from './open-calls.ts';
import { rememberKey, repeatOf } from './repeated-key.ts';
import type { LastAnswer, Repeat } from './repeated-key.ts';
import { readResume } from './resume.ts';
import type { Resume } from './resume.ts';
import { isOverflow, reportOverflow } from './state-overflow.ts';
import type { Delivered } from './stream-position.ts';
import { WorkingState } from './working-state.ts';
import { unserialisable } from './application-exceptions.ts';

interface KeyUse {
  readonly wasStopped: boolean;
  readonly isRepeatable?: boolean;
  /** Of the call that has begun the steps. */
  readonly hasParent?: boolean | undefined;
}

/**
 * What the handler of a call has done so far: its changes, items and effects.
 *
 * It commits once, at its end, and only while no other call of its session is running. Its last answer follows at once, with or before the
 * cookie.
 */
export class CallWork {
  /** Defined in a named session. */
  readonly access: NamedAccess | undefined;
  readonly #call: HostedCall;
  readonly #input: EncodedValue;
  readonly #link: ClientLink;
  readonly #session: HostedSession;
  /** Of the present run. Undefined without a state, and before the first run. */
  #state: WorkingState | undefined;
  /** What that run has begun with. */
  #firstFields: Fields | undefined;
  /** Defined once the call has steps. */
  #journal: Journal | undefined;
  #hasCommittedChange = false;
  /** Defined once it has been refused for its key. */
  #repeat: Repeat | undefined;
  /** The history says that its reader has left. */
  #isLeft = false;
  // Made when they are needed, which for most calls is never.
  #identity: CallIdentity | undefined;
  #progress: CallProgress | undefined;
  #isStream = false;
  /** There is credit for an item only when the application asks for it. */
  #isPaced = false;
  /** Items that the application has taken. Infinity once it has cancelled the call. */
  #taken: number;
  /** The client has not heard that the call is a stream. */
  #owesStream = false;

  constructor(call: HostedCall, input: EncodedValue, link: ClientLink, session: HostedSession) {
    this.#call = call;
    this.#input = input;
    this.#link = link;
    this.#session = session;
    this.#taken = call.head.taken;
    const [{ head }, state] = [call, session.named];
    if (state === undefined || head.named === undefined) return;
    const { ciphers, digest, service } = link.options;
    this.access = new NamedAccess({
      head,
      named: head.named,
      state,
      identity: this.identity,
      ciphers,
      service,
      digest,
    });
  }

  get identity(): CallIdentity {
    const { hello, options } = this.#link;
    return (this.#identity ??= new CallIdentity({
      head: this.#call.head,
      input: this.#input,
      scheme: keySchemeOf(this.#call.head, this.#session.history),
      clientName: hello.session,
      digest: options.digest,
      history: this.#session.history,
    }));
  }

  get progress(): CallProgress {
    return this.#progress ?? this.#trackFromHead();
  }

  get journal(): Journal | undefined {
    return this.#journal;
  }

  /** Defined if it repeats a call whose answer the state has kept. That answer has passed the hooks, so theirs does not count. */
  get keptAnswer(): LastAnswer | undefined {
    return this.#repeat?.answer;
  }

  /** It has changed the state. */
  get hasEffects(): boolean {
    return this.#state !== undefined && this.#state.changesSoFar()?.size !== 0;
  }

  get isLive(): boolean {
    return this.#progress?.position.isLive === true;
  }

  /** Whether the handler may go on. */
  get hasCredit(): boolean {
    if (this.#link.isCongested) return false;
    return !this.#isStream || this.#hasCreditAfter(this.progress.position.count);
  }

  /** Whether a stream may run to its first item. One that leaves items out is where its reader is, and waits like one at a `yield`. */
  get mayBegin(): boolean {
    const position = this.#progress?.position;
    return !this.#isStream || position?.skips !== true || this.#hasCreditAfter(position.start);
  }

  /** In a named session, a call whose caller has chosen its key counts as a change, so that a repeat never runs on a later state. */
  get #spendsKey(): boolean {
    const isChosen = this.#call.head.named?.otherKeyEntry !== undefined;
    return isChosen && !this.#isStream && this.#repeat === undefined;
  }

  /** An earlier run has committed changes, which count as this call's. */
  get #hasCheckpoint(): boolean {
    return this.#progress?.resume.checkpoint !== undefined;
  }

  get #hasOutsideEffect(): boolean {
    return this.#identity?.hasOutsideEffect === true || this.#progress?.resume.effect === true;
  }

  /**
   * The stream has no steps, and was cancelled before this run had repeated the reader's items. The cancellation explains why the handler
   * ends early or yields something else, so that is no divergence.
   */
  get #isCancelledInReplay(): boolean {
    const isBehind = this.#progress?.position.hasCaughtUp === false;
    return isBehind && this.#journal === undefined && this.#taken === Infinity;
  }

  get #claimant(): Claimant {
    return { call: this.#call, identity: this.identity, link: this.#link, session: this.#session };
  }

  /** Finds out whether the call continues a journal. @returns why it cannot */
  findJournal(): CallFailure | undefined {
    const isOffered =
      this.#call.head.journal === true ||
      (this.access === undefined && this.#session.kept?.openCalls.unfinished !== undefined);
    return isOffered ? this.#adopt(claimHeldJournal(this.#claimant)) : undefined;
  }

  /** @returns why the call must have no effect. One that continues a journal has passed this before its first step. */
  checkKey(): CallFailure | undefined {
    const inPlace = this.access?.admit(this.#journal);
    if (inPlace !== undefined) return (this.#repeat = inPlace).failure;
    const finished = this.#session.kept?.openCalls.finished;
    if (finished === undefined || this.#journal !== undefined) return undefined;
    this.#repeat = repeatOf(finished, this.#call.head, this.identity);
    return this.#repeat?.failure;
  }

  /** The handler is at its first step. @returns why it can have none */
  beginJournal(): CallFailure | undefined {
    // Streams run side by side, so another one with this key may have finished meanwhile.
    const duplicate = this.#isStream ? this.checkKey() : undefined;
    if (duplicate !== undefined) return duplicate;
    // From the claim on, a Stop means different things for a stream and for another call.
    if (this.access !== undefined) this.#tellStream(true);
    if (this.#session.kept?.fields === this.#firstFields) return this.#adopt(claimNewJournal(this.#claimant));
    const message = `${this.#call.method}: another call has changed the state before the stream's first step. No step has run; retry the stream.`;
    return { code: callFailures.stateConflict, message };
  }

  /** Reads the state for the first run. @returns the handler's object @throws Error if the constructor does */
  begin(): object {
    const { received, resume } = this.#call.head;
    const object = this.#read();
    if (received > 0 || resume !== undefined) this.#trackFromHead(); // it watches the object from the start
    return object;
  }

  /** Drops what has not been committed. @returns a new object for the handler */
  restart(runsAgain: boolean): object {
    const { progress } = this;
    const object = this.#read();
    if (this.access !== undefined) this.access.deletesSession = false;
    if (runsAgain) this.#track(progress.position.reached, progress.resume);
    else progress.onUndone();
    return object;
  }

  beginStream(isPaced: boolean): void {
    this.#isStream = this.#owesStream = true;
    this.#isPaced = isPaced && this.#journal === undefined;
    // An item that comes at once says it too. The caller of a handler that fails at once gets the error, and no stream.
    this.#link.options.host.setTimer(0, () => this.#tellStream(true));
  }

  /** @returns why the stream cannot go on */
  item(item: EncodedValue): CallFailure | undefined {
    const conflict = this.#state?.failure;
    if (conflict !== undefined) return { ...conflict, done: 'yes' };
    this.#noteEffect();
    const wasCancelledInReplay = this.#isCancelledInReplay;
    const isNew = this.progress.onItem(item, this.#isPaced, this.#call.departure === undefined);
    if (typeof isNew === 'object') return wasCancelledInReplay ? leftDuringReplay(this.#call.method) : isNew;
    if (isNew) this.#sendAfterJournal(item);
    return undefined;
  }

  /** @param onCommitted is not called if the call ends meanwhile */
  commit(onCommitted: (failure: CallFailure | undefined) => void): void {
    // A call that is no stream has the turn.
    if (!this.#isStream) onCommitted(this.#commitNow());
    else this.#session.betweenCalls(() => this.#call.phase === 'over' || onCommitted(this.#commitNow()));
  }

  /** Whether a call that fails was done all the same, as its caller is told. */
  doneAfter(failure: CallFailure): CallFailure['done'] {
    if (failure.code === this.#repeat?.failure?.code) return this.#repeat.failure.done;
    // The state is as before. A handler that has asked for its key has probably done more than change the state.
    const isUndone = failure.done === 'yes' && this.#session.kept !== undefined;
    const beyondState = this.#identity?.isKeyUsed === true ? 'perhaps' : undefined;
    return (
      (isUndone ? beyondState : failure.done) ??
      (this.#hasCheckpoint || this.#journal !== undefined ? 'perhaps' : undefined)
    );
  }

  /** Sends what has to come before the last answer. @returns what that has to say */
  finish(last: LastAnswer): AnswerDetails | undefined {
    if (last.type === 'result') this.#tellStream(false);
    return this.#journal ? this.#finishSteps(this.#journal, last) : this.#finishWithoutSteps(last);
  }

  #finishWithoutSteps(last: LastAnswer): AnswerDetails | undefined {
    const { type } = last;
    // Before a session has a token, its keys need no history. But a stream may outlast the first save.
    const isRecorded = this.#call.head.key !== undefined || this.#isStream || this.#hasCheckpoint;
    const hasChanged = this.#hasCommittedChange || this.#hasCheckpoint;
    if (type === 'result' && this.#spendsKey && !hasChanged) {
      const { keyEntry } = this.identity;
      const entry = keyEntry && this.access?.deletesSession !== true ? entryOfNoChange(keyEntry) : keyEntry;
      this.#rememberKey(entry, last, { wasStopped: false });
    }
    if (!isRecorded || !(hasChanged || this.#hasOutsideEffect)) return undefined;
    if (type === 'result' && hasChanged)
      this.#rememberKey(this.identity.keyEntry, last, {
        wasStopped: this.#taken === Infinity && this.#isStream,
      });
    // A hook of the client may try it again, unless it has changed the state.
    if (type === 'result' && hasChanged) return { effect: true, history: this.#record(this.#progress, type) };
    const history = this.#isLeft && !hasChanged ? undefined : this.#record(this.progress, type);
    this.#noteEffect();
    return { effect: true, history, resume: this.progress.news() };
  }

  /** The client waits for this before it makes another key. The handler may take long to end. */
  onCancel(): void {
    const { id, key } = this.#call.head;
    if (this.#journal !== undefined) return; // its client waits for its end
    if (!this.#isStream || key === undefined || this.#session.history === undefined) return;
    this.#taken = Infinity;
    this.#isLeft = this.#hasOutsideEffect;
    const history = this.#isLeft ? this.#record(this.progress, 'result') : undefined;
    this.#session.answer('progress', id, undefined, { history, cancelled: true });
  }

  /** The call is over. */
  stop(): void {
    this.#owesStream = false;
    this.#journal?.close();
    this.#state?.release();
  }

  /** Another call is about to tell of its commit. */
  onOthers(): void {
    if (!this.#isStream || this.#state === undefined) return;
    this.progress.onOthers(this.#state.refresh(), this.#isPaced ? this.#taken : undefined);
    this.#tellProgress();
  }

  onCredit(taken: number): void {
    this.#taken = Math.max(this.#taken, taken);
  }

  #hasCreditAfter(items: number): boolean {
    return items < this.#taken + (this.#isPaced ? 1 : streamWindow);
  }

  #adopt(journal: Journal | CallFailure | undefined): CallFailure | undefined {
    if (!(journal instanceof Journal)) return journal;
    this.#journal = journal;
    if (this.#taken < Infinity) journal.onTaken(this.#taken);
    // Its steps and its end wait for the reader, and a replay undoes all else that it does ahead of one who leaves.
    this.#isPaced = false;
    return undefined;
  }

  /** The history moves once, however often the call was left unfinished. */
  #finishSteps(journal: Journal, last: LastAnswer): AnswerDetails {
    const { outcome } = journal;
    if (outcome === undefined || (outcome === 'returned' && last.type === 'error')) return { effect: true };
    journal.isFinished = true;
    const { kept } = this.#session;
    const { keyEntry = this.identity.keyEntry, hasParent } = kept?.openCalls.unfinished ?? {};
    kept?.setOpenCalls({ unfinished: undefined });
    if (outcome === 'withdrawn') return { finished: true };
    const isComplete = last.type === 'result' && !journal.wasStopped;
    const isRepeatable = !(isComplete || this.#hasCommittedChange || journal.mayHaveCompensated);
    if (!isRepeatable || (last.type === 'error' && this.#call.head.named?.movesKeys === true))
      this.#rememberKey(keyEntry, last, { wasStopped: journal.wasStopped, isRepeatable, hasParent });
    const [, history] = this.identity.record([outcome, this.#progress?.position.count ?? 0]);
    return { effect: true, finished: true, history };
  }

  #rememberKey(
    entry: string | undefined,
    last: LastAnswer,
    { wasStopped, isRepeatable = false, hasParent = this.identity.hasParent }: KeyUse,
  ): void {
    const [{ kept }, { head }, { identity }] = [this.#session, this.#call, this];
    if (kept === undefined || entry === undefined) return;
    const call = { head, identity, keepsAnswer: hasParent && !this.#isStream, isRepeatable };
    rememberKey(kept, call, wasStopped ? entryOfStop(entry) : entry, last);
  }

  #read(): object {
    const { kept } = this.#session;
    this.#firstFields = kept?.fields;
    this.#state?.release();
    this.#state = kept && new WorkingState(kept, kept.read());
    return this.#state?.object ?? {};
  }

  #trackFromHead(): CallProgress {
    const { received: count, checksum, resume } = this.#call.head;
    const algorithm = checksumAlgorithmOf(this.#call.head);
    return this.#track({ count, checksum, algorithm }, resume === undefined ? {} : readResume(resume));
  }

  #track(delivered: Delivered, resume: Resume): CallProgress {
    return (this.#progress = new CallProgress({
      method: this.#call.method,
      delivered,
      resume,
      state: this.#state,
      history: this.#session.history,
      hasSteps: this.#journal !== undefined,
    }));
  }

  #commitNow(): CallFailure | undefined {
    if (this.#isCancelledInReplay) return leftDuringReplay(this.#call.method);
    const { kept } = this.#session;
    const before = kept?.number;
    const unfinished = kept?.openCalls.unfinished;
    // A stream with steps ends where its reader has left, which may be before the last item that was sent.
    const isCutShort = this.#journal !== undefined && this.#taken === Infinity;
    const divergence = this.#progress?.failureToCommit(isCutShort);
    if (divergence !== undefined) return divergence;
    const duplicate = this.#isStream ? this.checkKey() : undefined;
    if (duplicate !== undefined && this.#state !== undefined && this.#state.changes()?.size !== 0)
      return duplicate;
    // A call that has overflowed lets a shortening pass.
    const isChange = this.access?.deletesSession === true || (this.#spendsKey && !unfinished?.overflow);
    if (isChange && unfinished !== undefined && this.#journal === undefined) return blockedBy(unfinished);
    try {
      const isLast = !this.#isStream && this.#progress?.isRerun !== true;
      const failure =
        this.#journal === undefined
          ? this.#state?.commit(isLast)
          : kept?.unlocked(() => this.#state?.commit(false));
      this.#hasCommittedChange = kept?.number !== before;
      return failure && { ...this.#onCommitFailed(failure), done: 'yes' };
    } catch (thrown) {
      return unserialisable(this.#link.options, thrown);
    }
  }

  /** @returns what the caller is told */
  #onCommitFailed(failure: CallFailure): CallFailure {
    if (!isOverflow(failure)) return failure;
    const hasSteps = this.#journal !== undefined;
    if (hasSteps) this.#session.kept?.onOverflow();
    return reportOverflow(this.#link.options.host, this.#call.method, failure, hasSteps);
  }

  #noteEffect(): void {
    if (this.#hasOutsideEffect && this.progress.resume.effect !== true) this.progress.note({ effect: true });
  }

  /**
   * @param progress undefined for a call that has none, and does not run again
   * @returns the new name of the history
   */
  #record(progress: CallProgress | undefined, outcome: 'result' | 'error'): string | undefined {
    // How far a stream has run ahead when its reader leaves is chance, so that counts only if the state shows it.
    const counts = this.#isPaced || this.#hasCommittedChange || this.#hasCheckpoint;
    const items = counts ? (progress?.position.reached.count ?? 0) : 0;
    // A reader that leaves at the last item spares the handler what stands behind its loop.
    const isLeft = this.#isPaced && this.#taken === Infinity;
    const checkpoints = outcome === 'error' ? progress?.resume.checkpoint?.count : undefined;
    // All later idempotency keys of the session depend on this list, so it must not change.
    const event = [outcome, isLeft, checkpoints ?? 0, items, progress?.resume.beside ?? ''];
    const entry = this.identity.record(event, progress?.resume.entry);
    progress?.note({ entry });
    return entry[1];
  }

  #sendAfterJournal(item: EncodedValue): void {
    const { progress } = this;
    const { count } = progress.position;
    const send = (): void => {
      this.#sendItem(item);
      if (this.#taken < Infinity) progress.onSent(count);
    };
    if (this.#journal === undefined) send();
    else this.#journal.follow(item, send);
  }

  #sendItem(item: EncodedValue): void {
    if (this.#taken === Infinity) return;
    const paced = this.progress.hasChanges ? 'changed' : 'unchanged';
    const details = this.#isPaced ? ({ paced } as const) : undefined;
    this.#owesStream = false;
    this.#tellProgress();
    this.#session.answer('item', this.#call.head.id, item, details);
  }

  /** @param bringsCookie false if the next message does */
  #tellStream(bringsCookie: boolean): void {
    if (this.#owesStream)
      this.#session.answer('stream', this.#call.head.id, undefined, undefined, bringsCookie);
    this.#owesStream = false;
  }

  #tellProgress(): void {
    const resume = this.progress.news();
    if (resume !== undefined)
      this.#session.answer('progress', this.#call.head.id, undefined, { resume }, false);
  }
}
