import type { Host } from '@rserpool/pool-engine';
import { decodeUtf8, encodeUtf8 } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { maxJournalBytes, streamWindow } from '../call-messages.ts';
import type { AnswerDetails, PageRouting } from '../call-messages.ts';
import type { HeldBudget } from '../held-budget.ts';
import type { CallScheduler } from './call-scheduler.ts';
import { bytesOf } from '../values.ts';
import type { EncodedValue } from '../values.ts';

/** Entries share a segment up to this many characters. A longer one has a segment, and so a message, to itself. */
const sharedLength = 65_536;
/** The heap of a journal: its text as entries and as outcomes, and the objects around each entry. */
const heapBytesPer = { byte: 2, entry: 128 };
/** A journal up to this size is never stopped for lack of memory. `maxConcurrentCalls` and `maxStreams` bound their number. */
const maxSmallBytes = 16_384;

/** Seals the segments of one journal. Each is bound to the one before it, so a holder can only cut the journal short. */
export interface JournalCipher {
  seal(data: Uint8Array, previous: Uint8Array | undefined): Uint8Array;
  /** @returns undefined if it is not genuine */
  open(segment: Uint8Array, previous: Uint8Array | undefined): Uint8Array | undefined;
}

/**
 * How a journal has come to this server.
 *
 * - `new`: the call has begun its steps here.
 * - `retry`: the application has made an unfinished call again.
 * - `failover`: a Node client has lost its server.
 * - `reconnect`: a browser client has lost its request or its server.
 * - `roaming`: a browser client makes a new request for each step.
 */
export type JournalOrigin = 'new' | 'retry' | 'failover' | 'reconnect' | 'roaming';

export interface JournalParts {
  readonly origin: JournalOrigin;
  readonly cipher: JournalCipher;
  /** Items that the reader is through with when the call arrives. */
  readonly taken: number;
  /** Undefined unless the holder is a browser client. */
  /** Credit does not show how far the reader is. */
  readonly readsAhead: boolean;
  readonly routing: PageRouting | undefined;
  /** False for a `once` method, which fails if the call is made again. */
  readonly isRepeatable: boolean;
  readonly scheduler: Pick<CallScheduler, 'hasRoomForResends'>;
  readonly host: Host;
  readonly budget: HeldBudget | undefined;
  readonly send: (segment: Uint8Array | undefined, details: AnswerDetails) => void;
  readonly fail: (failure: CallFailure) => void;
}

interface Wait {
  readonly segments: number;
  readonly items: number;
  readonly onHeld: () => void;
}

/**
 * The journal of a call at its server: lines of text that only grow, and that its caller holds in sealed segments.
 *
 *     loading → open → closed       a new one begins `open`
 *
 * An entry leaves before any later item or answer of its call. `#held` never exceeds `#segments`.
 */
export class Journal {
  /** Those of earlier runs first. */
  readonly entries: string[] = [];
  /** How the call has come to its end, if it has: `withdrawn` before any step could start. Otherwise it stays unfinished. */
  outcome: 'returned' | 'threw' | 'withdrawn' | undefined;
  /** At its end: one step may have undone another. Otherwise the same keys are safe to use again. */
  mayHaveCompensated = true;
  /** At its end: it is a stream that has returned where its reader stopped it. */
  wasStopped = false;
  /** The caller has been told that the call is finished. A call whose handler has returned can still fail to commit. */
  isFinished = false;
  /** Called when the call is over at this server. */
  onClose: (() => void) | undefined;
  readonly #parts: JournalParts;
  #phase: 'loading' | 'open' | 'closed' = 'open';
  #onLoaded: (() => void) | undefined;
  /** Entries that are in no segment yet, each behind a line feed. */
  #unsent = '';
  /** Send the items that wait for those entries. */
  readonly #followers: (() => void)[] = [];
  /** Goes with the first segment of a new journal. */
  #opening: AnswerDetails | undefined;
  #last: Uint8Array | undefined;
  #sizeBytes = 0;
  readonly #reservation = { sizeBytes: 0 };
  /** Segments so far, and those that the caller has confirmed. */
  #segments = 0;
  #held = 0;
  #taken: number;
  #waits: Wait[] = [];
  /** Until the holder has confirmed a segment to this run. */
  #isRoaming: boolean;
  #isSettling = false;
  /** The segments that a roaming holder has been asked to confirm. */
  #segmentsAsked = 0;

  constructor(parts: JournalParts) {
    this.#parts = parts;
    this.#taken = parts.readsAhead ? 0 : parts.taken;
    this.#isRoaming = parts.routing === 'roaming';
  }

  /** It is new, and its caller has confirmed nothing, so no step has started. */
  get isUnused(): boolean {
    return this.#held === 0 && this.#onLoaded === undefined;
  }

  get origin(): JournalOrigin {
    return this.#parts.origin;
  }

  get isClosed(): boolean {
    return this.#phase === 'closed';
  }

  /** A roaming holder has been asked to confirm, so this run is expected to be cut off. */
  get awaitsRoamingHolder(): boolean {
    return this.#held < this.#segmentsAsked;
  }

  /** Items that the reader is known to be through with. */
  get taken(): number {
    return this.#taken;
  }

  /** A step waits for a roaming holder, who is not asked before {@link askHolder}, so that other steps can end first. */
  get isSettling(): boolean {
    return this.#isSettling;
  }

  /** Somebody waits only for the reader, and will soon go on. */
  get awaitsReader(): boolean {
    return this.#waits.some(({ segments }) => segments <= this.#held);
  }

  /** Without a state, the first entry names the owner. @returns false if that is another */
  claim(owner: string | undefined): boolean {
    const entry = `owner ""\t${JSON.stringify(owner ?? null)}`;
    if (this.entries.length === 0) this.append(entry);
    return this.entries[0] === entry;
  }

  /**
   * The first segment may be empty: the caller must know that the call has steps before one of them runs.
   * @param preface one line in front of the first entry, which a replay skips
   */
  begin(details: Pick<AnswerDetails, 'ofState' | 'fingerprints'>, preface = ''): void {
    this.#unsent = preface;
    this.#opening = { opens: 'new', ...details };
  }

  /** Asks the caller for the journal that it holds. */
  load(ofState: boolean, onLoaded: () => void): void {
    this.#phase = 'loading';
    this.#onLoaded = onLoaded;
    this.#parts.send(undefined, { opens: 'held', ofState });
  }

  /** @param entry one line */
  append(entry: string): void {
    if (this.#unsent.length + entry.length > sharedLength) this.#send();
    this.entries.push(entry);
    this.#unsent += `\n${entry}`;
  }

  /** Sends an item behind the entries so far, with the next flush. Parts that come at once thus share a segment, and its seal. */
  follow(item: EncodedValue, send: () => void): void {
    this.#followers.push(send);
    // The connection's flow control does not see what waits here.
    if (this.#unsent === '' || (item?.length ?? 0) > sharedLength / streamWindow) this.flush();
  }

  /** Sends the new entries. The parameters are those of {@link AnswerDetails}. */
  flush(awaits?: number, awaitsAll?: boolean, idleAt?: number): void {
    const segmentsBefore = this.#segments;
    if (awaits !== undefined && this.#followers.length > 0) this.#send(); // a page confirms only what has come before
    this.#send(awaits, awaitsAll, idleAt);
    // Only now, so that the caller holds every outcome so far.
    if (this.#segments > segmentsBefore) this.#checkMemory();
  }

  #send(awaits?: number, awaitsAll?: boolean, idleAt?: number): void {
    if (this.#phase !== 'open') return;
    const opening = this.#opening;
    const hasNews = this.#unsent !== '' || opening !== undefined;
    const segment = hasNews ? this.#parts.cipher.seal(encodeUtf8(this.#unsent), this.#last) : undefined;
    this.#unsent = '';
    this.#opening = undefined;
    if (segment === undefined ? awaits !== undefined : this.#add(segment))
      this.#parts.send(
        segment,
        opening === undefined ? { awaits, awaitsAll, idleAt } : { awaits, awaitsAll, idleAt, ...opening },
      );
    for (let send; (send = this.#followers.shift());) send();
  }

  /** Calls back, never at once, when the reader has asked for what follows this many items. */
  whenRead(items: number, onHeld: () => void): void {
    this.flush(items);
    this.#waits.push({ segments: 0, items, onHeld });
  }

  /** The same, and the caller also holds all entries so far. @param mayMove the run may end here, since no step is running and a replay does no harm */
  whenHeld(items: number, mayMove: boolean, onHeld: () => void): void {
    if (this.#isRoaming) this.flush(items, false);
    else this.#requestConfirmation(items, mayMove);
    this.#isSettling ||= this.#isRoaming && this.#held < this.#segments;
    this.#waits.push({ segments: this.#segments, items, onHeld });
  }

  askHolder(mayMove: boolean): void {
    if (!this.#isSettling) return;
    this.#isSettling = false;
    this.#requestConfirmation(0, mayMove);
  }

  /** Tells a roaming holder that a step waits for others to end. */
  reportDelay(): void {
    if (this.#phase === 'open') this.#parts.send(undefined, { delayed: true });
  }

  close(): void {
    this.#phase = 'closed';
    this.#waits = [];
    this.#followers.length = 0;
    this.#parts.budget?.release(this.#reservation);
    this.onClose?.();
  }

  // What its client sends.

  onSegment(encoded: EncodedValue): void {
    if (this.#phase !== 'loading') return;
    const segment = bytesOf(encoded);
    const data = this.#parts.cipher.open(segment, this.#last);
    if (data === undefined)
      this.#fail(
        callFailures.stateRefused,
        "the journal of the call's steps was altered, or belongs to another call or state key. Check that all servers have the same RSERPOOL_KEY.",
      );
    else if (this.#add(segment)) {
      for (const entry of decodeUtf8(data).split('\n').slice(1)) this.entries.push(entry);
      this.#checkMemory();
    }
  }

  onHeld(segments: number, itemsRead = 0): void {
    if (this.#phase === 'open' && segments > this.#held) this.#isRoaming = false;
    this.#held = Math.min(segments, this.#segments);
    this.#onRead(itemsRead);
    if (this.#isSettling && !this.#isRoaming) {
      this.#isSettling = false;
      if (this.#waits.some((wait) => wait.segments > this.#held)) this.#requestConfirmation(0, false);
    }
    if (this.#phase !== 'loading') return;
    this.#phase = 'open';
    this.#onLoaded?.();
  }

  onTaken(taken: number): void {
    if (!this.#parts.readsAhead) this.#onRead(taken);
  }

  #onRead(items: number): void {
    this.#taken = Math.max(this.#taken, items);
    for (const wait of this.#waits.splice(0)) {
      if (wait.segments <= this.#held && wait.items <= this.#taken) wait.onHeld();
      else this.#waits.push(wait);
    }
  }

  #requestConfirmation(items: number, mayMove: boolean): void {
    const { routing, isRepeatable, scheduler } = this.#parts;
    const mayResend = routing !== undefined && isRepeatable && scheduler.hasRoomForResends;
    // A step that waits only for the reader can start without this confirmation.
    const canMove = mayResend && mayMove && !this.awaitsReader;
    this.flush(items, true, canMove ? this.#held : undefined);
    if (this.#isRoaming || (canMove && routing !== 'returning')) this.#segmentsAsked = this.#segments;
  }

  /** @returns false if that has ended the call */
  #add(segment: Uint8Array): boolean {
    this.#last = segment;
    this.#segments++;
    this.#sizeBytes += segment.length;
    if (this.#sizeBytes <= maxJournalBytes) return true;
    const text = `the journal of the call's steps would exceed ${maxJournalBytes} bytes. Return smaller results and errors from steps, such as an id instead of the data.`;
    this.#fail(callFailures.stateTooLarge, text);
    return false;
  }

  /** Counts the journal against the budget, and stops a call that makes the heap overflow. Its caller can resume it later. */
  #checkMemory(): void {
    const { budget, host } = this.#parts;
    if (budget === undefined || this.isClosed) return;
    budget.hold(
      this.#reservation,
      heapBytesPer.byte * this.#sizeBytes + heapBytesPer.entry * this.entries.length,
    );
    if (this.#sizeBytes <= maxSmallBytes || this.outcome !== undefined || budget.admits('present')) return;
    budget.onRejected(host, 'journal');
    const text =
      "the server has no memory left for the journal of the call's steps. Repeat the call with backoff to resume it, or add servers.";
    this.#fail(callFailures.overloaded, text);
  }

  #fail(code: string, message: string): void {
    this.close();
    this.outcome = undefined;
    this.#parts.fail({ code, message });
  }
}
