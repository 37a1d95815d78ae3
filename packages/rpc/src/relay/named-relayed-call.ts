import { hash } from 'node:crypto';
import {
  NamedCall,
  NamedSession,
  callCountOf,
  callFailures,
  encodeValue,
  isHolderMethod,
  joinResume,
  splitResume,
  textOfValue,
} from '@rserpool/rpc-engine';
import type {
  CallFailure,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallTry,
  HolderParts,
  StepStatus,
  StoreCall,
} from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import type { Timer } from '@rserpool/pool-engine';
import { deferred } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/runtime';
import type { Update } from '../browser/frames.ts';
import type { NamedTry } from '../browser/protocol.ts';
import { wireKeyOf } from '../client/call-request.ts';
import { FrameWriter } from './frame-writer.ts';
import type { FrameSource } from './frame-writer.ts';
import { startPosition } from './page-request.ts';
import type { PagePosition } from './page-request.ts';
import type { RelayedRun, RunParts } from './relayed-call.ts';
import { wireErrorOf } from './wire-error.ts';

/** How long a response that has been ended for a buffering proxy waits for the page's lookup. */
const pauseLimitMs = 30_000;
/** A stream with steps whose page has gone waits this long for a retry or a Stop, before it goes on alone. */
const awaitPageMs = 5_000;

const waitsForCall = 'another call is changing the session, or running its steps';
const waitsForStore = "the session's store has not answered";

/**
 * Carries one run of a page's call in a named session. The relay is the session's holder, so the page gets neither a token nor a journal,
 * and a call with steps goes on when the connection closes.
 *
 * A stream runs ahead of its reader, so a step that follows an item waits until the page confirms that item. Otherwise `break` would come too late.
 */
export class NamedRelayedCall implements CallObserver, FrameSource, RelayedRun {
  /** The async context of the HTTP request that has started the run. */
  readonly context = AsyncContext.capture();
  readonly writer: FrameWriter;
  readonly ended: Promise<unknown>;
  readonly #writerClosed = deferred();
  readonly #callEnded = deferred();
  readonly #parts: RunParts;
  /** Undefined if the input exceeds a limit. */
  readonly #call: StoreCall | undefined;
  /** The request is a Stop, or commits a stream that its reader has left. */
  readonly #isStop: boolean;
  /** What the page has once the frames so far have arrived. */
  #position: PagePosition;
  #prefixes: string | undefined;
  #waitsFor = '';
  /** Items that the page has confirmed, or has been asked to. */
  #itemsAsked: number;
  #isStream = false;
  /** Defined once the connection has closed, which may be a Stop or a network failure. */
  #pageTimer: Timer | undefined;

  constructor(parts: RunParts, holder: HolderParts, named: NamedTry) {
    const { method, request, respond, newTicket } = parts;
    this.#parts = parts;
    this.#position = request.position ?? startPosition;
    this.#prefixes = request.prefixes;
    this.#itemsAsked = this.#position.items;
    this.#isStop = (named.stopAfter ?? this.#position.leftAt) !== undefined;
    this.ended = Promise.all([this.#writerClosed.promise, this.#callEnded.promise]);
    this.writer = new FrameWriter(this, respond, newTicket);
    const session = new NamedSession(holder, named.session);
    try {
      const order = this.#order();
      this.#call = isHolderMethod(method)
        ? session.upkeep(order, this)
        : session.call(order, this, this.#tryOf(named));
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      const failure = { code: 'invalid-argument', message: `${method}: ${thrown.message}` };
      this.onEnd({ failure, done: request.tries > 0 ? undefined : false });
    }
  }

  get isStream(): boolean {
    return this.#isStream;
  }

  get hasLosses(): boolean {
    return this.#parts.request.losses !== undefined;
  }

  /** The store gets the outcomes of the steps so far before the page goes elsewhere. If the page has gone, the lease is given up. */
  move(): void {
    const [call, onEnd] = [this.#call, (): void => this.writer.move()];
    if (call === undefined) onEnd();
    else if (call instanceof NamedCall && this.#pageTimer === undefined) call.handOver(onEnd);
    else call.close(onEnd);
  }

  // What its writer says.

  onQuiet(): void {
    this.writer.add({ waits: this.#call?.access.isFailing === true ? waitsForStore : this.#waitsFor });
  }

  onRoom(): void {
    this.#methodCall?.giveCredit(this.#position.items);
  }

  onPause(): ReturnType<FrameSource['onPause']> {
    const items = (this.#itemsAsked = this.#position.items);
    const { interrupted, roams, position } = this.#parts.request;
    return {
      limitMs: pauseLimitMs,
      // A platform may deliver only complete responses, and the page's lookups may never get here to end this one.
      holdsResponse: roams !== true && !(interrupted === true && position === undefined),
      onConfirmed: () => this.#methodCall?.confirmRead(items),
    };
  }

  onClose(): void {
    const call = this.#methodCall;
    this.#writerClosed.resolve();
    if (call === undefined || !(call.isUnfinished || this.#isStop)) return this.#call?.close(() => undefined);
    if (call.progress === 'ended') return;
    call.expectTakeover();
    this.#pageTimer = this.#host.setTimer(awaitPageMs, () => call.goOnAlone());
  }

  // What its call says.

  onWait(): void {
    this.#tellWait(waitsForCall);
  }

  onAttempt(): void {
    this.#tellWait('');
    // A run that has taken the call over may replay items before it writes. A page that leaves at one of them has to send a Stop.
    if (this.#methodCall?.hasStoredSteps === true) this.writer.add(this.#opening);
  }

  onStream(): void {
    if (this.#isStream) return;
    this.#isStream = true;
    this.#methodCall?.expectStream();
    this.writer.add({ stream: true, position: JSON.stringify(this.#position) });
    this.writer.split();
  }

  onItem(value: unknown): void {
    const { position = startPosition, pending } = this.#methodCall ?? {};
    const before = this.#position;
    const { rest, prefixes = this.#prefixes } = splitResume(position.resume);
    const mayCommit = pending?.paced === 'changed' && this.#methodCall?.isUnfinished === false;
    this.#position = { ...startPosition, ...position, resume: rest };
    this.#addValue('item', value, {
      position: JSON.stringify(this.#position),
      ...(prefixes !== this.#prefixes && prefixes !== undefined && { prefixes }),
      ...(mayCommit && { leave: JSON.stringify({ ...before, leftAt: position.checksum }) }),
    });
    // The page takes an item when its reader asks, and must not learn sooner what follows it.
    this.writer.split();
    this.#prefixes = prefixes;
  }

  onAwaitsReader(): void {
    if (this.#position.items > this.#itemsAsked) this.writer.pause();
  }

  onJournal(): void {
    this.writer.add({ ...this.#opening, segments: '' });
  }

  onStepStatus(status: StepStatus | undefined): void {
    this.writer.add({ ...this.#opening, steps: status ?? 'none' });
  }

  onTimeoutHold(holdsTimeout: boolean): void {
    this.writer.add({ holdsTimeout });
  }

  onEnd(outcome: CallOutcome): void {
    const failure = 'failure' in outcome ? outcome.failure : undefined;
    const ownCode = failure?.isReply === true ? undefined : failure?.code;
    this.#pageTimer?.cancel();
    this.#callEnded.resolve();
    if (ownCode === callFailures.closed) return; // the page has gone, or is about to be moved
    if (this.#methodCall?.isUnfinished === true) this.writer.add(this.#opening);
    else if (this.#methodCall?.hasEnded === true) this.writer.add({ finished: true });
    this.#tellProgress(outcome);
    if (this.#isStop && ownCode === callFailures.withdrawn) this.#addValue('result', false);
    else if ('result' in outcome) this.#addValue('result', this.#isStop || outcome.result);
    else if ('failure' in outcome) this.#fail(outcome.failure, outcome.done);
    this.writer.end();
  }

  get #methodCall(): NamedCall | undefined {
    return this.#call instanceof NamedCall ? this.#call : undefined;
  }

  get #opening(): Update {
    return { opens: 'held', storedId: this.#methodCall?.id ?? '' };
  }

  get #host(): RunParts['pool']['host'] {
    return this.#parts.pool.host;
  }

  #order(): CallOrder {
    const { pool, method, caller, request } = this.#parts;
    const { takeInput, key, leftMs, firm } = request;
    return {
      method,
      input: encodeValue(takeInput(), 'input'),
      meta: caller.meta,
      key: key ? wireKeyOf(pool.name, key) : undefined,
      isKeyChosen: Boolean(key),
      deadlineMs: pool.host.nowMs() + (leftMs ?? Infinity),
      isDeadlineExplicit: firm === true,
      page: {
        routing: 'returning',
        isInterrupted: request.interrupted,
        position: this.#position,
        journal: undefined,
        hasLeft: false,
        ownerKey: undefined,
      },
    };
  }

  #tryOf({ stopAfter, stream, ...named }: NamedTry): CallTry {
    const { id, tries } = this.#parts.request;
    const { items, checksum, resume, leftAt } = this.#position;
    return {
      ...named,
      caller: callerOf(id),
      tries: stopAfter ?? tries,
      position: {
        attempts: tries,
        items,
        checksum,
        resume: joinResume({ rest: resume, prefixes: this.#prefixes }),
      },
      itemsRead: this.#isStop ? undefined : items,
      stop: this.#isStop ? { items, leftAt } : undefined,
      ownStream: stream && callerOf(stream),
    };
  }

  /** The page needs this to show that its later requests are not of a forgotten call. */
  #tellProgress(outcome: CallOutcome): void {
    const [call, missedCalls] = [this.#call, this.#methodCall?.missedCalls];
    if (call === undefined) return;
    const clockMs = call.nowMs;
    if (missedCalls !== undefined) this.writer.add({ clockMs, missedCalls });
    else if ('result' in outcome) this.writer.add({ clockMs, endedCalls: callCountOf(call.access.entry) });
  }

  #tellWait(waits: string): void {
    if (waits !== this.#waitsFor) this.writer.add({ waits });
    this.#waitsFor = waits;
  }

  #addValue(name: 'item' | 'result', value: unknown, more?: Update): void {
    try {
      this.writer.add({ ...more, [name]: textOfValue(value, name) });
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      this.#fail({ code: callFailures.notData, message: thrown.message }, undefined);
      this.writer.end();
    }
  }

  #fail(failure: CallFailure, done: boolean | undefined): void {
    const shown = forPage(failure, this.#parts.method);
    this.writer.add({ error: this.context.run(() => wireErrorOf(shown, done, this.#parts)) });
  }
}

/** A page chooses the ids of its calls. This gives them the form of a holder's own, so that none passes for a chosen key. */
function callerOf(pageId: string): string {
  return hash('sha256', pageId, 'base64').slice(0, 16);
}

function forPage(failure: CallFailure, method: string): CallFailure {
  // A database's error may name its host, its user or a query.
  if (failure.code === callFailures.storeFailed && failure.isReply !== true)
    return { ...failure, message: `${method}: the session's store has failed: the server's log says why` };
  if (failure.code !== callFailures.unknownMethod || method !== 'save') return failure;
  const message =
    "save: a named session has no token, since the handler's store keeps it. To abandon its unfinished call, use 'abandon(session)'.";
  return { code: 'invalid-argument', message };
}
