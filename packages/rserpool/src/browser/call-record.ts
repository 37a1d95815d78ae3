import { CallError } from './call-error.ts';
import type { PageSession } from './page-session.ts';
import { sameWhole } from './protocol.ts';
import type { Frame, Lookup, PageRequest } from './protocol.ts';
import { wholePart } from './stored-entry.ts';
import type { Head, OpenSteps } from './stored-entry.ts';

type MadeCall = NonNullable<OpenSteps['call']>;

/** What one call takes from its session's entry, and leaves there. It writes only in the call's turn, and never over another's change. */
export class CallRecord {
  /** It is the reader of the entry's unfinished call. */
  hasSteps = false;
  readonly #session: PageSession;
  readonly #hasState: boolean;
  readonly #ended: AbortSignal;
  readonly #removals: number;
  /** As a head names it. */
  readonly #text: string;
  #call: MadeCall;
  #reader = randomName();
  #position: string | undefined;
  #hasItems = false;
  #hasLeft = false;
  /** What the present run knows: the session's count of changes, and the whole cookie. */
  #changes: number | undefined;
  #whole = '';

  /** @param ended tells when the call has stopped. The next change then makes its checkpoint void. */
  constructor(session: PageSession, hasState: boolean, call: Omit<MadeCall, 'id'>, ended: AbortSignal) {
    this.#session = session;
    this.#hasState = hasState;
    this.#call = { ...call, id: randomName() };
    this.#text = `${call.method} ${call.input}`;
    this.#ended = ended;
    this.#removals = session.removals;
  }

  /** The call has its first turn. @param isFinishing it takes the place of the reader who has left the unfinished call */
  begin(isFinishing: boolean): void {
    const session = this.#session;
    const { call, position, steps } = session.entry.head;
    if (isFinishing && steps?.call && steps.reader) {
      this.hasSteps = this.#hasLeft = true;
      [this.#call, this.#reader, this.#position] = [steps.call, steps.reader, steps.leftAt];
    } else if (!session.checkpointed && call === this.#text) {
      // A page before this one has left the same call there.
      session.checkpointed = this.#ended;
      this.#position = position;
    }
  }

  /** Begins a run. @throws CallError if the session is no longer the call's */
  request(isStream: boolean): Omit<PageRequest, 'tries'> & Lookup {
    // With another token, a retry would have another key.
    if (this.#isOvertaken() && !isStream) throw conflict();
    const { changes, entry } = this.#session;
    const { token, steps } = entry.head;
    const { id, method, input, key } = this.#call;
    const { call: open } = steps ?? {};
    const needsJournal = [open?.method ?? method, 'save'].includes(method);
    // The token has the first try's key, whereas a gateway would make another one of a refreshed login.
    const hasKeyInToken =
      this.#hasState && open?.method === method && open.input === input && open.key === key;
    this.#changes = changes;
    this.#whole = wholePart.exec(token)?.[2] ?? '';
    return {
      id,
      run: randomName(),
      input,
      key: hasKeyInToken ? undefined : key,
      token: this.#hasState ? token : undefined,
      position: this.#position,
      journal: steps && (needsJournal ? entry.journal.join('.') : ''),
      leaves: this.hasSteps && this.#hasLeft,
    };
  }

  /** Stores what a frame brings. @returns false if it is void, and the call needs another run @throws CallError, or what the storage does */
  take(frame: Frame, isStream: boolean): boolean {
    const { first, opens, segments } = frame;
    if (this.#isOvertaken() && (first ?? frame.bound)) {
      // A stream goes on from the other call's state, as after a failover. A read has its result all the same.
      if (!isStream && !first) {
        if (frame.changed || !frame.result) throw conflict();
        return true;
      }
      if (opens && !this.#hasItems) this.#position = undefined; // its key was that of the old state
      this.#changes = undefined;
      return false;
    }
    this.#position = frame.position ?? this.#position;
    this.#hasItems ||= !!frame.item;
    if (first ?? frame.token ?? opens ?? frame.result ?? frame.error) this.#keep(frame);
    if (segments) this.#session.entry.append(segments);
    return true;
  }

  /** The reader leaves a stream without steps at this frame's item. @returns false if the call needs another run to commit */
  leaveAt({ leave, spent = '' }: Frame): boolean {
    this.#hasLeft = true;
    this.#position = leave;
    if (!leave && this.#removals === this.#session.removals) this.#keep({ result: 'null', spent });
    return !leave;
  }

  /** Comes before {@link leaveSteps}, outside the turn. */
  noteLeft(): void {
    this.#session.entry.noteLeft(this.#reader, this.#position);
  }

  /** The reader leaves a stream with steps. */
  leaveSteps(): void {
    const { head } = this.#session.entry;
    if (head.steps?.reader === this.#reader)
      this.#session.write({ ...head, steps: { ...head.steps, leftAt: this.#position } });
  }

  #keep({
    first,
    token: given = first,
    opens,
    finished,
    changed,
    result,
    error,
    item,
    spent = '',
  }: Frame): void {
    const session = this.#session;
    const { head } = session.entry;
    const isEnd = !!(result ?? error);
    const isChange = !!(changed ?? finished ?? opens);
    const token = given?.replace(sameWhole, this.#whole) ?? head.token;
    const opened = opens && {
      call: this.#call,
      reader: this.#reader,
      leftAt: this.#hasLeft ? this.#position : undefined,
    };
    const steps = finished ? undefined : (opened ?? head.steps);
    const isCheckpoint = !isEnd && !opens && !this.hasSteps && !!this.#position;
    const isVoid = head.call === this.#text || (isChange && (session.checkpointed?.aborted ?? true));
    const place: Partial<Head> = isCheckpoint
      ? { call: this.#text, position: this.#position }
      : isVoid
        ? {}
        : head;
    const isSpent = !!error || (isEnd && !item);
    session.write({ ...place, token: token + (isSpent ? spent : ''), steps }, isChange, opens === 'new');
    if (given) this.#whole = wholePart.exec(token)?.[2] ?? '';
    if (isCheckpoint) session.checkpointed = this.#ended;
    if (isChange) this.#changes = session.changes;
    this.hasSteps = steps?.reader === this.#reader;
  }

  /** @returns whether another call has changed the state since the run began @throws CallError if the session is no longer the call's */
  #isOvertaken(): boolean {
    const session = this.#session;
    if (session.removals !== this.#removals)
      throw new CallError('closed', "the session's storage entry was removed");
    session.read();
    if (!this.hasSteps) return (this.#changes ?? session.changes) !== session.changes;
    if (session.entry.head.steps?.reader !== this.#reader) throw conflict();
    return false;
  }
}

function conflict(): CallError {
  return new CallError('state-conflict', 'another tab or call has gone on with the session meanwhile');
}

function randomName(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join();
}
