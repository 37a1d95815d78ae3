import type { CallCount, MissedCalls } from '@rserpool/rpc-engine';
import { randomName } from './call-record.ts';
import type { Update } from './frames.ts';
import type { PageRequest } from './protocol.ts';
import { now } from './relay-clock.ts';
import type { RelayClock } from './relay-clock.ts';
import type { StoredCall } from './stored-entry.ts';

/** A session whose other callers outrun each of so many round trips is too busy for this page. */
const maxCatchUps = 8;

/** What a page keeps of a named session. The handler's store has the state and the journal. */
export interface NamedHandle {
  readonly id: string;
  /** Shared by all sessions of a client. */
  readonly clock: RelayClock;
  /** How many of its calls had ended when a relay last said so. */
  endedCalls: CallCount;
  /** Calls whose Stop no relay has confirmed, each with the delivery that is under way. */
  readonly stops: Map<NamedRecord, Promise<unknown> | undefined>;
  /** The stream with steps that this page is reading. */
  stream?: NamedRecord | undefined;
  /** The call that has failed as unfinished. It may finish without this page, and its repeat must not then run as a new call. */
  unfinished?: StoredCall | undefined;
}

/** The first repeat of the call that has failed as unfinished resumes it. A `key` needs no such help. */
export function namedRecordOf(
  session: NamedHandle,
  call: StoredCall,
  isResume: boolean,
  ended: AbortSignal,
): NamedRecord {
  const earlier = session.unfinished;
  const isRepeat = earlier?.method === call.method && earlier.input === call.input && !call.key;
  if (isResume || !isRepeat) return new NamedRecord(session, call, isResume ? 'resume' : 'call', ended);
  session.unfinished = undefined;
  return new NamedRecord(session, { ...earlier, isStopped: true }, 'repeat', ended);
}

/** `repeat`: a resume by the call's first caller, with the same method and input. */
type Purpose = 'call' | 'resume' | 'repeat';

/** How far one call of a named session has come. It takes the place of a `CallRecord`. */
export class NamedRecord {
  readonly session: NamedHandle;
  readonly call: StoredCall;
  /** The store has the call's journal, as far as the page knows. */
  isUnfinished: boolean;
  /** The same in all requests. A resume has its own, and names the stored call beside it. */
  readonly #id: string;
  readonly #purpose: Purpose;
  #storedId: string;
  #position: string | undefined;
  #prefixes: string | undefined;
  /** Requests that may have had an effect. */
  #requests = 0;
  /** When the first of them left, and how many of the session's calls had ended by then. */
  #start = { moment: now(), earlierCalls: { count: 0 } };
  /** That moment on the relays' clock. */
  #sinceMs: number | undefined;
  #hasLostRace: boolean | undefined;
  #catchUps = 0;

  /** @param ended fires when the application is through with the call */
  constructor(session: NamedHandle, call: StoredCall, purpose: Purpose, ended: AbortSignal) {
    const isResume = purpose !== 'call';
    this.#purpose = purpose;
    this.call = call;
    this.#storedId = call.id;
    this.isUnfinished = isResume;
    this.session = session;
    this.#id = isResume ? randomName() : call.id;
    ended.addEventListener('abort', () => {
      // A Stop may end a stream, and ends the wait of a resume. Any other call goes on.
      const mayHaveEnded = session.stops.has(this) && (session.stream === this || purpose === 'resume');
      if (session.stream === this) session.stream = undefined;
      if (this.isUnfinished && !mayHaveEnded) session.unfinished = { ...call, id: this.#storedId };
    });
  }

  get ownsJournal(): boolean {
    return this.isUnfinished;
  }

  get hasJournal(): boolean {
    return this.isUnfinished;
  }

  request(): Omit<PageRequest, 'tries'> {
    const { id, input, key } = this.call;
    const { id: session, clock, stops, stream } = this.session;
    if (this.#requests === 0) this.#begin();
    const earlierRequests = this.#requests++;
    const token = {
      session,
      earlierCalls: this.#start.earlierCalls,
      sinceMs: (this.#sinceMs ??= clock.lowerBoundMs(this.#start.moment)),
      hasLostRace: this.#hasLostRace,
      resumes: id === this.#id ? undefined : id,
      resumesStopped: this.call.isStopped,
      isRepeat: this.#purpose === 'repeat' || undefined,
      stopAfter: stops.has(this) ? earlierRequests : undefined,
      stream: stream && stream.#id,
    };
    const [position, prefixes] = [this.#position, this.#prefixes];
    return { id: this.#id, run: randomName(), input, key, token, position, prefixes };
  }

  /** The last request has had no effect. */
  onRefused(): void {
    this.#requests--;
  }

  /** The last request could not show that the call is none of those that the session has forgotten. @returns what follows from that */
  catchUp({ endedCalls, hasLostRace }: MissedCalls): 'resend' | 'too-busy' | 'perhaps-done' {
    this.onRefused();
    this.session.endedCalls = endedCalls ?? this.session.endedCalls;
    this.#hasLostRace = hasLostRace;
    if (this.#requests > 0) return this.#sinceMs === undefined ? 'resend' : 'perhaps-done';
    return this.#catchUps++ < maxCatchUps ? 'resend' : 'too-busy';
  }

  /** @returns true, since no update is stale: the store decides what counts */
  store(update: Update, isStream: boolean): boolean {
    const { position, prefixes, opens, storedId, finished, endedCalls, result, error } = update;
    this.session.endedCalls = endedCalls ?? this.session.endedCalls;
    this.#storedId = storedId ?? this.#storedId;
    this.#position = position ?? this.#position;
    this.#prefixes = prefixes ?? this.#prefixes;
    const isOver = finished === true || error?.code === 'perhaps-done';
    this.isUnfinished = !isOver && (this.isUnfinished || opens !== undefined);
    if (isOver) this.session.unfinished = undefined;
    if (isStream && this.isUnfinished) this.session.stream = this;
    // These errors say that the Stop has not reached the store, so the session's next call sends it again.
    const isUnheard = /^(store-failed|overloaded|http-\d+)$/.test(error?.code ?? '');
    if ((result ?? error) !== undefined && !isUnheard) this.session.stops.delete(this);
    return true;
  }

  /** The reader leaves a stream without steps at this update's item. @returns false if the call needs another run to commit */
  leaveAt({ leave }: Update): boolean {
    this.#position = leave;
    return leave === undefined;
  }

  #begin(): void {
    const { clock, endedCalls } = this.session;
    clock.dropIfInterrupted();
    this.#start = { moment: now(), earlierCalls: endedCalls };
    this.#sinceMs = undefined;
  }
}
