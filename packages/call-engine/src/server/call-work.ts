import { callFailures, notData } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { AnswerDetails } from '../call-messages.ts';
import { keepPlace, placeOfRetry } from '../compatibility/retry-places.ts';
import { checksumAlgorithmOf } from '../item-checksum.ts';
import type { Fields } from '../state-fields.ts';
import type { EncodedValue } from '../values.ts';
import { CallIdentity } from './call-identity.ts';
import { CallProgress } from './call-progress.ts';
import type { ClientLink } from './client-link.ts';
import type { HostedCall, HostedSession } from './hosted-session.ts';
import { ItemSender } from './item-sender.ts';
import { Journal } from './journal.ts';
import { claimHeldJournal, claimNewJournal } from './journal-claim.ts';
import type { Claimant } from './journal-claim.ts';
import { readResume } from './resume.ts';
import type { Resume } from './resume.ts';
import type { CheckpointEnd } from './served-call.ts';
import type { Delivered } from './stream-position.ts';
import { WorkingState } from './working-state.ts';

/**
 * What the handler of a call has done so far: its changes, items, checkpoints and effects.
 *
 * It commits only while no other call of its session is running. Each commit is followed at once by an answer, with or before the cookie.
 */
export class CallWork {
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
  /** Its commits that have changed the state, and the same at its last checkpoint. */
  #changes = 0;
  #changesAtCheckpoint = 0;
  /** Inner calls with an effect, when their place last changed. */
  #effectsAtPlace = 0;
  /** The history says that its reader has left. */
  #isLeft = false;
  /** An inner call has got another key than a server of version 2 would give it. */
  #hasNewerKey = false;
  // Made when they are needed, which for most calls is never.
  #identity: CallIdentity | undefined;
  #progress: CallProgress | undefined;
  /** Defined once the call is a stream. */
  #items: ItemSender | undefined;
  /** Items that the application has taken. Infinity once it has cancelled the call. */
  #taken: number;
  /** The client has not heard that the call is a stream. */
  #owesStream = false;
  /** Checkpoints whose handler still waits, oldest first. The client has acknowledged the first `#acks`. */
  #checkpoints: ((end: CheckpointEnd) => void)[] | undefined;
  #acks = 0;

  constructor(call: HostedCall, input: EncodedValue, link: ClientLink, session: HostedSession) {
    this.#call = call;
    this.#input = input;
    this.#link = link;
    this.#session = session;
    this.#taken = call.head.taken;
  }

  get identity(): CallIdentity {
    const { hello, options, dialect } = this.#link;
    return (this.#identity ??= new CallIdentity({
      head: this.#call.head,
      input: this.#input,
      keying: dialect.keyingOf(this.#call.head, this.#session.history),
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

  /** It has changed the state, or made an inner call that is not known to be a read. */
  get hasEffects(): boolean {
    return (
      (this.#identity?.innerEffects ?? 0) > 0 ||
      (this.#state !== undefined && this.#state.changes()?.size !== 0)
    );
  }

  get hasCheckpoint(): boolean {
    return this.#progress?.position.hasCheckpoint === true;
  }

  /** Whether the handler may go on. */
  get hasCredit(): boolean {
    if (this.#link.isCongested) return false;
    return this.#items?.hasCredit(this.progress.position.count, this.#taken) !== false;
  }

  /** Whether a stream may run to its first item. One that leaves items out is where its reader is, and waits like one at a `yield`. */
  get mayBegin(): boolean {
    const position = this.#progress?.position;
    return position?.skips !== true || this.#items?.hasCredit(position.start, this.#taken) !== false;
  }

  get #hasOutsideEffect(): boolean {
    return this.#identity?.hasOutsideEffect === true || this.#progress?.resume.effect === true;
  }

  get #claimant(): Claimant {
    return { call: this.#call, identity: this.identity, link: this.#link, session: this.#session };
  }

  /** Finds out whether the call continues a journal. @returns why it cannot */
  findJournal(): CallFailure | undefined {
    const isOffered =
      this.#call.head.journal === true || this.#session.kept?.openCalls.unfinished !== undefined;
    return isOffered ? this.#adopt(claimHeldJournal(this.#claimant)) : undefined;
  }

  /** The handler is at its first step. @returns why it can have none */
  beginJournal(): CallFailure | undefined {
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
    this.#items?.flush();
    const object = this.#read();
    if (runsAgain) this.#track(progress.position.reached, progress.resume);
    else progress.onUndone();
    return object;
  }

  beginStream(isPaced: boolean): void {
    const { host } = this.#link.options;
    const paces = isPaced && this.#journal === undefined && this.#link.dialect.canPace;
    this.#items = new ItemSender(host, paces, (item, bringsCookie) => this.#sendItem(item, bringsCookie));
    this.#owesStream = this.#link.dialect.keepsProgress;
    // An item that comes at once says it too. The caller of a handler that fails at once gets the error, and no stream.
    if (this.#owesStream) host.setTimer(0, () => this.#tellStream(true));
  }

  /** @returns why the stream cannot go on */
  item(item: EncodedValue): CallFailure | undefined {
    const [items, conflict] = [this.#items, this.#state?.failure];
    if (items === undefined || conflict !== undefined) return conflict && { ...conflict, done: 'yes' };
    items.flush();
    this.#noteEffect();
    this.#effectsAtPlace = this.#identity?.innerEffects ?? 0;
    const isNew = this.progress.onItem(item, items.isPaced, this.#call.departure === undefined);
    if (typeof isNew === 'object') return isNew;
    if (isNew && this.hasCheckpoint) items.hold(item);
    else if (isNew) this.#sendAfterJournal(item);
    if (this.hasCredit) items.onResumed();
    return undefined;
  }

  checkpoint(onEnd: (end: CheckpointEnd) => void): void {
    if (!this.#link.dialect.keepsProgress) {
      onEnd('unsupported');
      return;
    }
    (this.#checkpoints ??= []).push(onEnd);
    this.commit(false, (failure) => (failure ? this.#call.abandon(failure) : this.#tellCheckpoint()));
  }

  /** @param onCommitted is not called if the call ends meanwhile */
  commit(isEnd: boolean, onCommitted: (failure: CallFailure | undefined) => void): void {
    this.#items?.keep();
    // A call that is running has the turn, and a snapshot commits nothing.
    if (this.#items === undefined || this.#call.kind === 'snapshot') onCommitted(this.#commitNow(isEnd));
    else this.#session.betweenCalls(() => this.#call.phase === 'over' || onCommitted(this.#commitNow(isEnd)));
  }

  /** Whether a call that fails was done all the same, as its caller is told. */
  doneAfter(failure: CallFailure): CallFailure['done'] {
    // The state is as before. A handler that has asked for its key has probably done more than change the state.
    const isUndone = failure.done === 'yes' && this.#session.kept !== undefined;
    const beyondState = this.#identity?.isKeyUsed === true ? 'perhaps' : undefined;
    return (
      (isUndone ? beyondState : failure.done) ??
      (this.hasCheckpoint || this.#journal !== undefined ? 'perhaps' : undefined)
    );
  }

  /** Sends what has to come before the last answer. @returns what that has to say */
  finish(type: 'result' | 'error'): AnswerDetails | undefined {
    if (type === 'result') this.#tellStream(false);
    this.#items?.flush(false);
    if (this.#journal !== undefined) return this.#finishSteps(this.#journal, type);
    const { kept } = this.#session;
    if (kept?.openCalls.places !== undefined && type === 'result' && this.#taken !== Infinity)
      keepPlace(kept, this.identity, this.#call.method);
    // Before a session has a token, its keys need no history. But a stream may outlast the first save.
    const isRecorded = this.#call.head.key !== undefined || this.#items !== undefined || this.hasCheckpoint;
    const hasChanged = this.#changes > 0 || this.hasCheckpoint;
    if (!isRecorded || !(hasChanged || this.#hasOutsideEffect)) return undefined;
    // What a call that fails leaves behind is its last checkpoint.
    const checkpoints = type === 'error' ? this.#progress?.resume.checkpoint?.count : undefined;
    // A hook of the client may try it again, unless it has changed the state.
    if (type === 'result' && hasChanged) return { effect: true, history: this.#record(this.#progress, type) };
    const history = this.#isLeft && !hasChanged ? undefined : this.#record(this.progress, type, checkpoints);
    this.#noteEffect();
    return { effect: true, history, resume: this.progress.news() };
  }

  /** The client waits for this before it makes another key. The handler may take long to end. */
  onCancel(): void {
    const { id, key } = this.#call.head;
    if (this.#journal !== undefined) return; // its client waits for its end
    if (this.#items === undefined || key === undefined || this.#session.history === undefined) return;
    this.#taken = Infinity;
    this.#isLeft = this.#hasOutsideEffect;
    const history = this.#isLeft ? this.#record(this.progress, 'result') : undefined;
    this.#session.answer('progress', id, undefined, { history, cancelled: true });
  }

  /** The call is over. */
  stop(): void {
    this.#owesStream = false;
    this.#items?.drop();
    this.#journal?.close();
    if (this.#checkpoints !== undefined) for (const onEnd of this.#checkpoints.splice(0)) onEnd('over');
  }

  /** Another call is about to tell of its commit. */
  onOthers(): void {
    if (this.#items === undefined || this.#state === undefined || this.#call.kind === 'snapshot') return;
    this.progress.onOthers(this.#state.refresh(), this.#items.isPaced ? this.#taken : undefined);
    this.#tellProgress();
  }

  /** The client is told before the inner call is made, so it mostly knows even if this server dies. */
  onNewerKey(): void {
    if (!this.#hasNewerKey && this.#link.dialect.keepsProgress)
      this.#session.answer('progress', this.#call.head.id, undefined, { sorted: true });
    this.#hasNewerKey = true;
  }

  onAck(): void {
    this.#acks = Math.min(this.#acks + 1, this.#checkpoints?.length ?? 0);
  }

  /** A handler goes on behind a checkpoint when the client holds it, and there is credit for another item. */
  onCredit(taken: number): void {
    this.#taken = Math.max(this.#taken, taken);
    if (!this.hasCredit) return;
    const held = this.#checkpoints?.splice(0, this.#acks) ?? [];
    this.#acks = 0;
    this.#items?.onResumed();
    for (const onEnd of held) onEnd('held');
  }

  #adopt(journal: Journal | CallFailure | undefined): CallFailure | undefined {
    if (!(journal instanceof Journal)) return journal;
    this.#journal = journal;
    if (this.#taken < Infinity) journal.onTaken(this.#taken);
    // Its steps and its end wait for the reader, and a replay undoes all else that it does ahead of one who leaves.
    if (this.#items !== undefined) this.#items.isPaced = false;
    return undefined;
  }

  /** The history moves once, however often the call was left unfinished. */
  #finishSteps(journal: Journal, type: 'result' | 'error'): AnswerDetails {
    const { outcome } = journal;
    if (outcome === undefined || (outcome === 'returned' && type === 'error')) return { effect: true };
    journal.isFinished = true;
    this.#session.kept?.setOpenCalls({ unfinished: undefined });
    if (outcome === 'withdrawn') return { finished: true };
    const [, history] = this.identity.record([outcome, this.#progress?.position.count ?? 0]);
    return { effect: true, finished: true, history };
  }

  #read(): object {
    const { kept } = this.#session;
    this.#firstFields = kept?.fields;
    this.#state = kept && new WorkingState(kept, this.#call.kind === 'snapshot' ? kept.copy() : kept.read());
    return this.#state?.object ?? {};
  }

  #trackFromHead(): CallProgress {
    const { received: count, checksum, resume } = this.#call.head;
    const algorithm = checksumAlgorithmOf(this.#link.version, this.#call.head);
    return this.#track({ count, checksum, algorithm }, resume === undefined ? {} : readResume(resume));
  }

  #track(delivered: Delivered, resume: Resume): CallProgress {
    const { head, kind } = this.#call;
    const state = kind === 'snapshot' ? undefined : this.#state;
    const { history, kept } = this.#session;
    const isTrusted = this.#link.options.service.trustsReruns === true;
    return (this.#progress = new CallProgress({
      method: head.method,
      delivered,
      resume,
      state,
      history,
      isTrusted: isTrusted || this.#journal !== undefined,
      retried: kept && placeOfRetry(kept, this.identity, head.method),
      placing: isTrusted ? 'never' : this.identity.scheme.placing,
    }));
  }

  #commitNow(isEnd: boolean): CallFailure | undefined {
    const { kind } = this.#call;
    const { kept } = this.#session;
    const before = kept?.number;
    // A stream with steps ends where its reader has left, which may be before the last item that was sent.
    const isCutShort = this.#journal !== undefined && this.#taken === Infinity;
    const divergence = this.#progress?.failureToCommit(isEnd && !isCutShort);
    if (divergence !== undefined || kind === 'snapshot') return divergence;
    const hasTurn = this.#items === undefined || kind === 'exclusive';
    try {
      const isLast = isEnd && hasTurn && this.#progress?.isRerun !== true;
      const failure =
        this.#journal === undefined
          ? this.#state?.commit(isLast)
          : kept?.unlocked(() => this.#state?.commit(false));
      if (kept?.number !== before) this.#changes++;
      return failure && { ...failure, done: 'yes' };
    } catch (thrown) {
      return { ...notData(thrown), done: 'yes' };
    }
  }

  #noteEffect(): void {
    if (this.#hasOutsideEffect && this.progress.resume.effect !== true) this.progress.note({ effect: true });
  }

  /**
   * @param progress undefined for a call that has none, and does not run again
   * @returns the new name of the history
   */
  #record(
    progress: CallProgress | undefined,
    outcome: 'result' | 'error' | 'checkpoint',
    checkpoints?: number,
  ): string | undefined {
    // How far a stream has run ahead when its reader leaves is chance, so that counts only if the state shows it.
    const counts = this.#items?.isPaced === true || this.#changes > 0 || this.hasCheckpoint;
    const items = counts ? (progress?.position.reached.count ?? 0) : 0;
    // A reader that leaves at the last item spares the handler what stands behind its loop.
    const isLeft = this.#items?.isPaced === true && this.#taken === Infinity;
    const event = [outcome, isLeft, checkpoints ?? 0, items, progress?.resume.beside ?? ''];
    const entry = this.identity.record(event, progress?.resume.entry);
    progress?.note({ entry });
    return entry[1];
  }

  #tellCheckpoint(): void {
    const { progress, identity } = this;
    // A run that begins with a checkpoint, or with reads, must leave the places of the last one as they are.
    const hasChanged = this.#changes > this.#changesAtCheckpoint;
    const isStep = hasChanged && identity.innerEffects > this.#effectsAtPlace;
    this.#changesAtCheckpoint = this.#changes;
    if (isStep) this.#effectsAtPlace = identity.innerEffects;
    this.#noteEffect();
    const isFurther = progress.onCheckpoint(hasChanged, isStep);
    const history = isFurther
      ? this.#record(progress, 'checkpoint', progress.resume.checkpoint?.count)
      : undefined;
    const { kept } = this.#session;
    if (kept !== undefined && hasChanged && !progress.position.isContinuing)
      keepPlace(kept, identity, this.#call.method, progress.resume.checkpoint);
    this.#session.onCommit(this.#call);
    this.#tellStream(false);
    this.#items?.flush(false);
    const details = { commit: 'checkpoint', resume: progress.news(), history } as const;
    this.#session.answer('progress', this.#call.head.id, undefined, details);
  }

  #sendAfterJournal(item: EncodedValue): void {
    const { progress } = this;
    const { count } = progress.position;
    const send = (): void => {
      this.#sendItem(item, true);
      if (this.#taken < Infinity) progress.onSent(count);
    };
    if (this.#journal === undefined) send();
    else this.#journal.follow(item, send);
  }

  /** @param bringsCookie false if the next message does */
  #sendItem(item: EncodedValue, bringsCookie: boolean): void {
    if (this.#taken === Infinity) return;
    const paced = this.progress.hasChanges ? 'changed' : 'unchanged';
    const details = this.#items?.isPaced === true ? ({ paced } as const) : undefined;
    this.#owesStream = false;
    if (bringsCookie) this.#tellProgress();
    this.#session.answer('item', this.#call.head.id, item, details, bringsCookie);
  }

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
