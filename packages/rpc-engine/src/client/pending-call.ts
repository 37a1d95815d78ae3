import type { FailoverReason, Timer } from '@rserpool/pool-engine';
import { defaultMaxDeliveryAttempts, streamProgressMs } from '@rserpool/pool-engine/internal';
import type { LossCounts } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { renewalOf, sealMethod, streamWindow } from '../call-messages.ts';
import type { Answer, CallHead, CallStatus, Departure, Received, StepStatus } from '../call-messages.ts';
import { ItemChecksum, checksumAlgorithmOf } from '../item-checksum.ts';
import type { ChecksumAlgorithm } from '../item-checksum.ts';
import { needsDeparture } from '../stopping.ts';
import { CallLosses } from './call-losses.ts';
import type {
  CallHandle,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallPosition,
  PageOrder,
} from './call-order.ts';
import { clientFailure, tooManyLosses } from './client-failures.ts';
import type { ClientFailureCode } from './client-failures.ts';
import type { ClientParts } from './client-parts.ts';
import { HeldJournal } from './held-journal.ts';
import type { Dispatch, LinkedSession, ServerLink } from './server-link.ts';
import type { KeyOrder } from './token-keys.ts';
import { UploadSender } from './upload-sender.ts';

/** What a call on its way costs beside its input. */
const callBytes = 512;

/** How long other calls wait for the running steps of a call that has timed out. */
const timeoutGraceMs = 5_000;

const noStatus: CallStatus = { holdsTimeout: false };
const quarantineStatus: CallStatus = { holdsTimeout: true };

/** What a call needs of its session. */
export interface CallOwner extends LinkedSession {
  readonly client: Pick<ClientParts, 'options' | 'lossReports' | 'lostCalls'>;
  /** Ends one of its calls, unless that has ended. */
  end(call: PendingCall, outcome: CallOutcome): void;
  /** The call is a stream, which takes no room from calls. */
  exempt(call: PendingCall): void;
  /** Keeps the journal of a call without a state for the same call, which may come at once. */
  shelve(call: PendingCall): void;
}

/**
 * A call at its client.
 *
 *     queued ⇄ sent → streaming       a lost server puts it back to `queued`; any phase can end in `ended`
 *
 * It has a link exactly while it is `sent` or `streaming`. Only its session moves it between `queued`, `sent` and `ended`.
 */
export class PendingCall implements CallHandle {
  readonly id: number;
  readonly session: CallOwner;
  readonly observer: CallObserver;
  readonly order: CallOrder;
  /** Defined while it has steps and is unfinished. Its session sets it. */
  journal: HeldJournal | undefined;
  /** Its steps have come to their end, so another try would begin them anew. */
  isFinished = false;
  /** It had steps when its application was told that it failed. So it must stay unfinished, or the same call would pay again. */
  mustNotFinish = false;
  sentAtMs = 0;
  openCallsAtSend = 0;
  isAwaited = false;
  #phase: 'queued' | 'sent' | 'streaming' | 'ended' = 'queued';
  #link: ServerLink | undefined;
  #isSave: boolean;
  #isCancelled = false;
  /** Its server has said so. */
  #isCancelSeen = false;
  /** Defined if it was cancelled only in that its reader has left. */
  #departure: Departure | undefined;
  /** For a cancelled call that stays unfinished: how long other calls wait for the outcomes of its running steps. */
  #graceMs: number | undefined;
  #graceTimer: Timer | undefined;
  #stepStatus: StepStatus | undefined;
  /** Only an earlier server has reported it. It holds until an item comes, since the next server may have no step to report. */
  #isStepStatusInherited = false;
  #deadlineMs: number;
  /** Its share of what its session may have on the way; 0 without a link, and for a stream. */
  #weightBytes = 0;

  // What makes its idempotency key. None of it changes once a server may have begun the call.
  readonly #firstId: number | undefined;
  #key: string | undefined;
  #keyOrder: KeyOrder | undefined;

  /** Servers that got it, without those that have said that they did not do it. */
  #attempts = 0;
  /** Undefined until a server is lost, a stream moves, or a hook retries the call. */
  #serverLosses: CallLosses | undefined;
  /** Up to this time, `#serverLosses` knows how long the call was carried. */
  #carriedUntilMs = 0;
  /** Defined while its session's quarantine holds its default timeout. */
  #heldSinceMs: number | undefined;
  #heldMs = 0;
  /** A server has begun it as a stream. */
  #isStream = false;
  /** Items, and segments of the journal, from the present server. */
  #itemsHere = 0;
  #recordsHere = 0;
  #algorithm: ChecksumAlgorithm = 'bytes';

  // What the next server needs to continue it.
  #items: ItemChecksum | undefined;
  #resume: string | undefined;

  /** Items that the application has taken, and the last such number that the server was told. */
  #taken = 0;
  #takenTold = 0;
  /** The server waits to hear that this many are taken. */
  #takenAwaited = 0;
  /** While the server loads the journal: the segments that it has been sent. */
  #segmentsSent: number | undefined;
  /** The present server has begun the journal, or has asked for it. */
  #isJournalOpen = false;
  /** Segments that the page is known to hold. Infinity if this client is the holder. */
  #segmentsAtPage = Infinity;
  /** Defined if the page confirms its items apart from the credit. */
  #itemsRead: number | undefined;
  #paced: Answer['paced'];
  #status = noStatus;
  readonly #upload: UploadSender | undefined;

  /** @param repeats an earlier try of the same call, whose key and progress this one takes over */
  constructor(
    id: number,
    session: CallOwner,
    order: CallOrder,
    observer: CallObserver,
    repeats?: PendingCall,
  ) {
    this.id = id;
    this.session = session;
    this.observer = observer;
    this.order = order;
    this.#isSave = order.isSave === true;
    this.#key = order.key;
    this.#deadlineMs = order.deadlineMs ?? Infinity;
    if (order.upload !== undefined) this.#upload = new UploadSender();
    if (order.page !== undefined) this.#continueFor(order.page);
    if (repeats === undefined) {
      const failed = session.client.lostCalls.ruleOf(order);
      if (failed !== undefined && this.#serverLosses === undefined)
        (this.#serverLosses = this.#newLosses()).rule.inherit(failed);
      return;
    }
    this.#firstId = repeats.#firstId ?? repeats.id;
    this.#key = repeats.#key;
    this.#keyOrder = repeats.#keyOrder;
    // An overlapping try that is still queued will be sent too. Only one may be the first attempt, or a `once` method would run twice.
    this.#attempts = repeats.#attempts + Number(repeats.#phase === 'queued');
    if (order.countsEarlierTry === true) this.#attempts++;
    this.#serverLosses = repeats.#serverLosses ??= this.#newLosses();
    this.#items = repeats.#items;
    this.#resume = repeats.#resume;
    this.#taken = repeats.#taken;
    this.journal = repeats.journal;
  }

  get phase(): 'queued' | 'sent' | 'streaming' | 'ended' {
    return this.#phase;
  }

  /** As servers get it. */
  get method(): string {
    return this.#isSave ? sealMethod : this.order.method;
  }

  /** False if no method runs, so that any server can take it. */
  get needsMethod(): boolean {
    return this.method !== sealMethod && this.order.named?.checks !== true;
  }

  get isSave(): boolean {
    return this.#isSave;
  }

  /** What it asks for as a save. */
  get renewal(): ReturnType<typeof renewalOf> {
    return this.#isSave ? renewalOf(this.order.input) : undefined;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  get isUnfinished(): boolean {
    return this.journal !== undefined;
  }

  get obstacle(): string | undefined {
    return this.session.obstacle;
  }

  get isByName(): boolean {
    return this.order.isByName === true;
  }

  get position(): CallPosition {
    return {
      attempts: this.#attempts,
      items: this.#items?.count ?? 0,
      checksum: this.#items?.text,
      resume: this.#resume,
    };
  }

  get key(): string | undefined {
    return this.#key;
  }

  get attempts(): number {
    return this.#attempts;
  }

  /** The servers that it has lost in a row. */
  get losses(): number {
    this.#countCarriedTime();
    return this.#serverLosses?.rule.recent ?? 0;
  }

  /** Undefined until a server is lost. */
  get lossCounts(): LossCounts | undefined {
    this.#countCarriedTime();
    const counts = this.#serverLosses?.rule.counts;
    return counts?.total === 0 ? undefined : counts;
  }

  get resumesAtMs(): number | undefined {
    return this.#serverLosses?.resumesAtMs;
  }

  /** Defined while it may be what kills its servers. */
  get suspicion(): CallLosses | undefined {
    return this.#serverLosses?.rule.isSuspect === true ? this.#serverLosses : undefined;
  }

  /** The server that it must stay off. */
  get spared(): number | undefined {
    return this.#serverLosses?.rule.spared;
  }

  /** It is a stream in quarantine that has neither steps nor changes of the state, which later calls would have to follow. */
  get mayBeOvertaken(): boolean {
    const isIndependent = this.#paced !== 'changed' && this.journal === undefined;
    return this.suspicion !== undefined && this.#isStream && isIndependent;
  }

  /** How many more servers the call may cost, with all of its tries. */
  get attemptsLeft(): number {
    return this.#serverLosses?.failure === undefined ? this.#maxDeliveryAttempts - this.losses : 0;
  }

  get heldMs(): number {
    return this.#heldMs;
  }

  get weightBytes(): number {
    return this.#weightBytes;
  }

  /** It has got on at the present server. One segment may be at its very start. */
  get hasProgressed(): boolean {
    return this.#itemsHere > 0 || this.#recordsHere > 1;
  }

  /** An answer is on its way that may move its session's history. */
  get movesHistory(): boolean {
    const isLeaving = this.#isCancelled && !this.#isCancelSeen && this.#key !== undefined;
    return this.#phase === 'sent' || (this.#phase === 'streaming' && isLeaving);
  }

  /** Whether the stream waits for its reader, and has changes to commit. */
  get paced(): Answer['paced'] {
    return this.#paced;
  }

  /** What the call is waiting for: as its present server has last said, or for the quarantine. */
  get status(): CallStatus {
    return this.#status;
  }

  get stepStatus(): StepStatus | undefined {
    return this.#stepStatus;
  }

  /** It is stopped, but its cleanup or a group of its steps may still run, if need be at another server. */
  get endsAtDeparture(): boolean {
    return this.#departure !== undefined && this.journal !== undefined;
  }

  /** The application has asked for an item that has not come. */
  get awaitsItem(): boolean {
    return this.#taken >= (this.#items?.count ?? 0);
  }

  get wantsPart(): boolean {
    return this.#link !== undefined && !this.#isCancelled && this.#upload?.wantsPart === true;
  }

  /** The application reads it as a stream, which may take as long as it likes. */
  expectStream(): void {
    if (this.order.isDeadlineExplicit !== true && this.#deadlineMs < Infinity) {
      this.#deadlineMs = Infinity;
      // The call has left with its deadline, and may be waiting in the server's queue.
      if (this.#phase === 'sent') this.#link?.send({ type: 'take', id: this.id, taken: this.#takenTold });
    }
    this.session.exempt(this);
  }

  /** The application is through with this many items, and asks for the next one. */
  giveCredit(taken: number): void {
    this.#taken = taken;
    const isAwaited = this.#paced !== undefined || this.#takenTold < this.#takenAwaited;
    if (taken - this.#takenTold < (isAwaited ? 1 : streamWindow / 2)) return;
    this.#takenTold = taken;
    this.#link?.send({ type: 'take', id: this.id, taken });
  }

  /**
   * The application has aborted the call, or has left its stream (docs/rpc/stopping.md).
   * @param asked the items that its reader has asked for; undefined unless it is a stream
   */
  stop(asked: number | undefined, reason?: 'cancelled' | 'timeout'): void {
    if (this.#isCancelled) return;
    if (this.journal === undefined) this.cancel(asked, reason);
    else if (this.wouldDepart(asked !== undefined)) {
      this.cancel(asked ?? 0, reason);
      this.mustNotFinish = asked === undefined;
      if (this.mustNotFinish) this.session.shelve(this);
    } else {
      this.cancel(undefined, reason, 0);
    }
  }

  /** Whether a server would have work left after {@link stop}, and would then say how the call has ended. */
  wouldDepart(isStream: boolean): boolean {
    return this.endsAtDeparture || (this.journal !== undefined && needsDeparture(this.#stepStatus, isStream));
  }

  /** Other calls of its session wait for it. */
  giveWay(): void {
    if (this.#graceMs === undefined) return;
    this.#graceTimer ??= this.session.client.options.host.setTimer(this.#graceMs, () =>
      this.#link?.send({ type: 'cancel', id: this.id, now: true }),
    );
  }

  /**
   * Nobody waits for it any more. It ends when it is known whether this was in time: a handler that runs already is told, and decides.
   * @param asked if its reader leaves: the items that it has asked for. A stream with steps then ends there, if need be at another server,
   * unless it is cancelled again.
   * @param reason a timeout counts against the server, and shows in its metrics
   */
  cancel(asked?: number, reason: 'cancelled' | 'timeout' = 'cancelled', graceMs = timeoutGraceMs): void {
    if (this.#isCancelled && (asked !== undefined || !this.endsAtDeparture)) return;
    const received = this.#items?.count ?? 0;
    this.#isCancelled = true;
    this.mustNotFinish = this.journal !== undefined && asked === undefined;
    this.#departure = asked === undefined ? undefined : { items: Math.min(asked, received) };
    if (this.mustNotFinish) this.session.shelve(this);
    const timedOut = reason === 'timeout' || undefined;
    this.#link?.send({ type: 'cancel', id: this.id, departure: this.#departure, timedOut });
    if (this.#link === undefined && !this.endsAtDeparture) this.fail(callFailures.withdrawn);
    else if (this.mustNotFinish) {
      this.#graceMs = graceMs;
      this.session.pump();
    }
  }

  /** The page holds this many segments of the journal. */
  confirm(segments: number): void {
    this.#segmentsAtPage = segments;
    if (this.#segmentsSent === undefined && this.#isJournalOpen) this.#sendHeld();
  }

  /** The page's reader is through with this many items. */
  confirmRead(items: number): void {
    this.#itemsRead = items;
    this.confirm(this.#segmentsAtPage);
  }

  /** Adds to an upload, or ends it. */
  /** @throws TransportError if the part cannot be serialised */
  addPart(part: IteratorResult<unknown, unknown>): void {
    if (this.#isCancelled) return;
    this.#upload?.add(part);
    this.#sendParts();
  }

  onPull(taken: number): void {
    this.#upload?.onCredit(taken);
    this.pump();
  }

  /** Goes on with a journal or an upload, as far as the server has given credit and the connection has room. */
  pump(): void {
    this.#sendSegments();
    if (this.#upload === undefined || this.#link === undefined || this.#isCancelled) return;
    this.#sendParts();
    this.observer.onPull?.();
  }

  // The rest is for its session.

  /** No server has a method 'save', so the call saves the session. */
  becomeSave(): void {
    this.#isSave = true;
  }

  setKey(key: string): void {
    this.#key = key;
  }

  /** @returns the share that it has given up */
  dropWeight(): number {
    const weightBytes = this.#weightBytes;
    this.#weightBytes = 0;
    return weightBytes;
  }

  /** queued → sent. @throws TransportError message-size */
  send({ link, session, wantsWhole, mayMove, keyOrder, nowMs }: Dispatch): void {
    const { input, meta, isDeadlineExplicit, upload, page } = this.order;
    const hasDeadline = this.#deadlineMs < Number.MAX_SAFE_INTEGER;
    // A call that a server may have begun keeps the key that it had there.
    this.#keyOrder ??= this.#key === undefined ? 'kept' : keyOrder;
    const head: CallHead = {
      type: 'call',
      id: this.id,
      method: this.method,
      attempt: this.#attempts + 1,
      received: this.#items?.count ?? 0,
      taken: this.#taken,
      meta,
      session,
      checksum: this.#items?.text,
      key: this.#key,
      repeats: this.#firstId,
      sorted: this.#keyOrder === 'sorted' || undefined,
      resume: this.#resume,
      at: hasDeadline ? Math.floor(nowMs) : undefined,
      left: hasDeadline ? Math.max(0, Math.ceil(this.#deadlineMs - nowMs)) : undefined,
      firm: isDeadlineExplicit === true || undefined,
      whole: wantsWhole || undefined,
      upload,
      journal: this.journal && true,
      departure: this.#departure,
      page: page?.routing,
      interrupted: page?.isInterrupted,
      ownerKey: page?.ownerKey,
      named: this.order.named,
      hasParent: this.order.hasParent,
      rememberedKeys: this.order.rememberedKeys,
      mayMove: (mayMove && this.#attempts > 0) || undefined,
    };
    link.sendCall(head, input, this, nowMs);
    this.#algorithm = checksumAlgorithmOf(head);
    this.#items &&= new ItemChecksum(this.#algorithm, head.received, head.checksum);
    this.#phase = 'sent';
    this.#serverLosses?.quarantine.onServerReached();
    this.#link = link;
    this.#attempts++;
    this.#takenTold = head.taken;
    this.#itemsHere = this.#recordsHere = 0;
    this.#weightBytes = callBytes + (input?.length ?? 0);
  }

  /** Its server's answers no longer count. */
  detach(phase: 'queued' | 'ended'): void {
    // The minute of a stream adds up over drains.
    if (phase === 'queued' && this.#isMeantToLast) this.#serverLosses ??= this.#newLosses();
    if (phase === 'ended') this.#rememberEnd();
    this.#countCarriedTime();
    this.#link?.forgetCall(this.id);
    this.#link = this.#segmentsSent = undefined;
    this.#isJournalOpen = false;
    this.#isStepStatusInherited = true;
    this.#phase = phase;
    if (phase === 'queued') this.#onStatus(noStatus);
    else this.#serverLosses?.quarantine.stop();
    this.#graceTimer?.cancel();
  }

  /** Sees each answer first. */
  onAnswer({ resume }: Answer): void {
    this.#resume = resume ?? this.#resume;
  }

  onJournal({
    head: { opens, awaits, awaitsAll, idleAt, delayed, fingerprints },
    encoded,
  }: Received<Answer>): void {
    const { journal } = this;
    if (journal === undefined) return;
    // In a named session, a call with steps outlives its deadline.
    if (this.order.isDeadlineExplicit !== true || this.order.named !== undefined) this.#deadlineMs = Infinity;
    this.#isJournalOpen = true;
    journal.method = this.method;
    if (opens === 'new' && this.order.page !== undefined) this.#segmentsAtPage = 0;
    if (opens === 'held') this.#segmentsSent = 0;
    if (encoded !== undefined) {
      if (!journal.add(encoded)) this.#link?.abort('misbehaved');
      else if (++this.#recordsHere > 1) this.#serverLosses?.rule.onProgress('output');
    }
    if ((encoded ?? opens) !== undefined) this.observer.onJournal?.(opens, fingerprints);
    this.#sendSegments();
    if (delayed === true) this.observer.onStepDelayed?.();
    if (awaits === undefined) return;
    this.#takenAwaited = Math.max(this.#takenAwaited, awaits);
    this.giveCredit(this.#taken);
    this.#sendHeld();
    if (awaits > (this.#itemsRead ?? Infinity)) this.observer.onAwaitsReader?.();
    if (awaitsAll === true && this.#segmentsAtPage < journal.segments.length)
      this.observer.onAwaitsPage?.(idleAt === this.#segmentsAtPage);
  }

  /** Takes an answer that does not end the call. */
  onProgress({ head, value, encoded }: Received<Answer>): void {
    if (head.type === 'progress') {
      if (head.status !== undefined) this.#onServerStatus(head.status);
      if (head.verdict !== undefined) this.observer.onVerdict?.(head.verdict, encoded, head.movedKeys);
      if (head.commit !== undefined) this.#link?.send({ type: 'ack', id: this.id });
      if (head.commit !== undefined) this.observer.onCommit?.();
      this.#isCancelSeen ||= head.cancelled === true;
      if (head.cancelled === true) this.session.pump();
      return;
    }
    const wasStreaming = this.#phase === 'streaming';
    this.#phase = 'streaming';
    this.#isStream = true;
    if (head.type === 'item' && !this.#isCancelled) {
      if (this.#isStepStatusInherited) this.#onStepStatus(undefined);
      this.#itemsHere++;
      this.#serverLosses?.rule.onProgress('output');
      this.#paced = head.paced;
      (this.#items ??= new ItemChecksum(this.#algorithm)).add(encoded);
      this.observer.onItem?.(value);
      this.giveCredit(this.#taken); // the application may have asked ahead
    } else if (head.type === 'stream' && !wasStreaming) this.observer.onStream?.();
    if (!wasStreaming) this.session.exempt(this);
  }

  /** Its server has failed, perhaps through this call. */
  onServerFailed(link: ServerLink): void {
    const losses = (this.#serverLosses ??= this.#newLosses());
    this.#countCarriedTime();
    this.#carriedUntilMs = link.heardAtMs;
    const hasLasted = this.session.client.options.host.nowMs() - this.sentAtMs >= streamProgressMs;
    const hasProgressed = this.hasProgressed || (this.#phase === 'streaming' && hasLasted);
    if (!this.#isStream) this.session.client.lostCalls.onLoss(this.order);
    losses.onLoss(link, this.method || 'save', { givenAtMs: this.sentAtMs, hasProgressed });
  }

  giveUp(
    failure = this.#serverLosses?.failure ??
      tooManyLosses(this.order.method, this.#serverLosses?.quarantine.survivedCount ?? 0),
  ): void {
    this.#serverLosses?.onGivenUp(this.method || 'save', failure);
    this.fail(failure);
  }

  /** The queued call waits for the quarantine, which does not count against a default timeout. */
  holdTimeout(): void {
    this.#heldSinceMs ??= this.session.client.options.host.nowMs();
    this.#onStatus(quarantineStatus);
  }

  releaseTimeout(): void {
    if (this.#heldSinceMs === undefined) return;
    const heldMs = this.session.client.options.host.nowMs() - this.#heldSinceMs;
    this.#heldSinceMs = undefined;
    if (this.order.isDeadlineExplicit !== true) {
      this.#heldMs += heldMs;
      this.#deadlineMs += heldMs;
    }
    this.#onStatus(noStatus);
  }

  /** The last server that got it says that nothing has come of it there. */
  onNotDone(): void {
    if (--this.#attempts === 0 && this.#firstId === undefined) this.#keyOrder = undefined;
  }

  /** It has been detached from a server that is lost. It fails unless the next one can get it. */
  onLost(reason: FailoverReason): void {
    this.observer.onLost?.(reason);
    if (this.#isCancelled && !this.endsAtDeparture) this.fail(callFailures.withdrawn);
    else if (this.attemptsLeft <= 0) this.giveUp();
    else if (this.#upload?.rewind() === false) this.fail(callFailures.uploadLost);
  }

  /** A server that got the call and did not answer may have done what is outside of the state. */
  fail(why: CallFailure | ClientFailureCode, isRead = false): void {
    const failure = typeof why === 'string' ? clientFailure(why, this.order.method) : why;
    const isUnknown = this.#attempts > 0 ? undefined : false;
    this.session.end(this, { failure, done: failure.done === 'yes' || isUnknown, isRead });
  }

  get #maxDeliveryAttempts(): number {
    const { options } = this.session.client;
    return this.order.maxDeliveryAttempts ?? options.maxDeliveryAttempts ?? defaultMaxDeliveryAttempts;
  }

  /** It is a stream, or has recorded steps at the present server. */
  get #isMeantToLast(): boolean {
    return this.#phase === 'streaming' || this.hasProgressed;
  }

  #rememberEnd(): void {
    const { lostCalls } = this.session.client;
    const rule = this.#serverLosses?.rule;
    // A stream that has begun may be given up for its silence, and its repeat must then get a server at once.
    if (this.#link !== undefined || this.#isStream) lostCalls.onAnswered(this.order);
    else if (rule !== undefined && rule.recent > 0) lostCalls.onFailed(this.order, rule);
  }

  #newLosses(from?: LossCounts): CallLosses {
    return new CallLosses(this.session.client, this.#maxDeliveryAttempts, from);
  }

  /** The time for which a server was silent does not count. */
  #countCarriedTime(): void {
    if (this.#serverLosses === undefined || this.#link === undefined || !this.#isMeantToLast) return;
    const { heardAtMs } = this.#link;
    this.#serverLosses.rule.onCarried(Math.max(0, heardAtMs - Math.max(this.sentAtMs, this.#carriedUntilMs)));
    this.#carriedUntilMs = heardAtMs;
  }

  #onServerStatus(status: CallStatus): void {
    this.#onStatus(status);
    this.#onStepStatus(status.steps);
  }

  #onStepStatus(status: StepStatus | undefined): void {
    this.#isStepStatusInherited = false;
    if (status === this.#stepStatus) return;
    this.#stepStatus = status;
    this.observer.onStepStatus?.(status);
  }

  #onStatus(status: CallStatus): void {
    const wasHeld = this.#status.holdsTimeout;
    this.#status = status;
    if (status.holdsTimeout !== wasHeld) this.observer.onTimeoutHold?.(status.holdsTimeout);
  }

  #sendSegments(): void {
    while (this.#segmentsSent !== undefined && this.#link?.hasRoomFor(this) === true) {
      const segments = this.#segmentsSent;
      const next = this.journal?.segments[segments];
      this.#segmentsSent = next && segments + 1;
      if (next === undefined) this.#sendHeld();
      else this.#link.send({ type: 'segment', id: this.id }, next);
    }
  }

  #sendHeld(): void {
    const segments = Math.min(this.journal?.segments.length ?? 0, this.#segmentsAtPage);
    this.#link?.send({ type: 'held', id: this.id, segments, read: this.#itemsRead });
  }

  #continueFor({ position, losses, journal, hasLeft, leftAfter, itemsRead }: PageOrder): void {
    const { attempts, items, checksum, resume } = position;
    this.journal = journal && new HeldJournal(journal);
    this.#serverLosses = losses && this.#newLosses(losses);
    this.#segmentsAtPage = journal?.length ?? 0;
    this.#itemsRead = itemsRead;
    this.#isCancelled = hasLeft;
    this.#departure = hasLeft ? { items: leftAfter ?? items } : undefined;
    this.#attempts = attempts;
    this.#items = items > 0 ? new ItemChecksum('bytes', items, checksum) : undefined;
    this.#taken = items;
    this.#resume = resume;
  }

  #sendParts(): void {
    while (this.#upload?.hasNext === true && this.#link?.hasRoomFor(this) === true) {
      const { type, value, onReleased } = this.#upload.next();
      this.#link.send({ type, id: this.id }, value, undefined, onReleased);
    }
  }
}
