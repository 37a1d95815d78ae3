import { callFailures, diverged } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { Fields } from '../state-fields.ts';
import type { EncodedValue } from '../values.ts';
import { RerunCheck } from './rerun-check.ts';
import { resumeText } from './resume.ts';
import type { Resume } from './resume.ts';
import type { SessionHistory } from './session-history.ts';
import { StreamPosition } from './stream-position.ts';
import type { Delivered } from './stream-position.ts';
import type { WorkingState } from './working-state.ts';

const noFields: Fields = new Map();

export interface ProgressParts {
  readonly method: string;
  readonly delivered: Delivered;
  /** What the last run has left. */
  readonly resume: Resume;
  /** Undefined if the run commits no state. */
  readonly state: WorkingState | undefined;
  readonly history: SessionHistory | undefined;
  /** It is replayed from a journal, so nothing but its items is compared with the last run. */
  readonly hasSteps: boolean;
}

/** How far one run of a stream or a long call has come: whether it agrees with the run before it, and what the run after it has to know. */
export class CallProgress {
  readonly position: StreamPosition;
  readonly #method: string;
  readonly #history: SessionHistory | undefined;
  #state: WorkingState | undefined;
  #check: RerunCheck | undefined;
  #resume: Resume;
  /** The text of the one that the client has. */
  #told: string;
  /** The last one that was compared with that. */
  #lastLooked: Resume | undefined;
  #hasChanges = false;
  /** The number of the next item after which `#resume` gets a further prefix. */
  #nextPrefixCount = 1;

  constructor({ method, delivered, resume: last, state, history, hasSteps }: ProgressParts) {
    const { checkpoint, effect, entry, beside, prefixes } = last;
    // If the reader has no item beyond what is committed, this run does anew all that the last one has not committed.
    const isAnew = hasSteps || delivered.count <= (checkpoint?.items ?? 0);
    const resume = isAnew ? { checkpoint, effect, entry, beside, prefixes } : last;
    this.position = new StreamPosition(delivered, resume);
    this.#method = method;
    this.#state = state;
    this.#history = history;
    this.#resume = resume;
    this.#hasChanges = (resume.own?.length ?? 0) > 0;
    this.#told = resumeText(last);
    if (isAnew || state === undefined) return;
    this.#check = new RerunCheck(state.object, resume, (text) => this.#fingerprint(text));
    state.watchedBy(this.#check.watch);
  }

  get resume(): Resume {
    return this.#resume;
  }

  /** Whether something is lost if the stream does not end well. Known only for a stream whose changes are looked at. */
  get hasChanges(): boolean {
    return this.#hasChanges;
  }

  /** Fields of the object may be accessors, so no other call can use it. */
  get isRerun(): boolean {
    return this.#check !== undefined;
  }

  /** The checkpoint covers an item that the reader lacks: it came when the reader had cancelled the call, which a hook now tries again. */
  get #hasGap(): boolean {
    return this.position.start > this.position.delivered.count;
  }

  /** @returns the text for the client, if that has another */
  news(): string | undefined {
    if (this.#resume === this.#lastLooked) return undefined;
    this.#lastLooked = this.#resume;
    const text = resumeText(this.#resume);
    return text === this.#told ? undefined : (this.#told = text);
  }

  /** The next run has to know this too. */
  note(more: Pick<Resume, 'effect' | 'entry'>): void {
    this.#resume = { ...this.#resume, ...more };
  }

  /** What the run has changed is dropped, and no other follows. */
  onUndone(): void {
    this.#state = this.#check = undefined;
  }

  /** Another call has changed these fields. @param taken items that the reader is through with, if that is known exactly */
  onOthers(names: readonly string[], taken: number | undefined): void {
    if (names.length === 0) return;
    const { others = [], beside } = this.#resume;
    this.#check?.onOthers(names);
    this.#resume = {
      ...this.#resume,
      others: [...new Set([...others, ...names])],
      beside: taken === undefined ? beside : this.#history?.fingerprint(`${beside ?? ''} ${taken}`),
    };
  }

  /**
   * @param isPaced its changes are looked at
   * @param hasReader false once the reader has left
   * @returns whether the item is to be sent, or why the stream cannot go on
   */
  onItem(item: EncodedValue, isPaced: boolean, hasReader: boolean): boolean | CallFailure {
    const { position } = this;
    const kind = position.add(item, hasReader);
    if (kind === 'diverged' || this.#hasGap) return diverged(this.#method, position.delivered.count);
    const looks = isPaced || position.isContinuing || this.#check !== undefined;
    const own = looks && this.#state !== undefined ? this.#state.changesSoFar() : noFields;
    const failure = this.#failureAt(false, own ?? noFields);
    if (failure !== undefined || kind === 'repeated') return failure ?? false;
    const listed = own === undefined ? this.#resume.own : this.#listed(own, isPaced);
    const prologue = position.isContinuing && this.#resume.checkpoint === undefined ? [] : undefined;
    this.#hasChanges ||= own === undefined || (listed?.length ?? own.size) > 0;
    if ((listed ?? prologue ?? this.#resume.own) !== undefined)
      this.#resume = { ...this.#resume, own: listed, prologue };
    return true;
  }

  /** The items up to this number are on their way. Only now may the client get their checksums: the next run need not repeat an unsent item. */
  onSent(count: number): void {
    if (count < this.#nextPrefixCount) return;
    const prefixes = this.position.prefixes.upTo(count);
    while (this.#nextPrefixCount <= count) this.#nextPrefixCount *= 2;
    this.#resume = { ...this.#resume, prefixes: prefixes.length > 0 ? prefixes : undefined };
  }

  /** @param isCutShort it may end before the reader's last item @returns why the run must not commit */
  failureToCommit(isCutShort: boolean): CallFailure | undefined {
    const { position } = this;
    if ((!isCutShort && !position.hasCaughtUp) || this.#hasGap)
      return diverged(this.#method, position.delivered.count);
    return this.#check && this.#failureAt(true, this.#state?.changes() ?? noFields);
  }

  /** A run from a checkpoint leaves nothing out, and a live stream changes nothing, so they need no list. */
  #listed(own: Fields, isPaced: boolean): Resume['own'] {
    const { position } = this;
    if (this.#resume.checkpoint !== undefined || position.isLive) return undefined;
    const before = new Map(this.#resume.own);
    const listed = new Map(Array.from(this.#check?.lacking ?? [], (name) => [name, '']));
    for (const [name, text] of own) {
      const first = position.count === 1 ? this.#fingerprint(text) : (before.get(name) ?? '');
      listed.set(
        name,
        position.count === 1 || (first !== '' && first === this.#fingerprint(text)) ? first : '',
      );
    }
    // What it changes behind its first `yield` does not show yet.
    return listed.size === 0 && !(isPaced && position.isContinuing && position.count === 1)
      ? undefined
      : [...listed];
  }

  #failureAt(commits: boolean, own: Fields): CallFailure | undefined {
    const { hasSkipped, hasCaughtUp } = this.position;
    const wrong = this.#check?.check({ hasSkipped, hasCaughtUp, commits, own });
    if (this.position.hasOtherFirst && own.size > 0) return diverged(this.#method, 1);
    return wrong === undefined ? undefined : this.#divergence(wrong);
  }

  #divergence(what: string): CallFailure {
    const message = `${this.#method}: the stream ran again, and could commit a different ${what} than an uninterrupted run. Use 'call.step' and 'call.stream'.`;
    return { code: callFailures.streamDiverged, message, done: 'perhaps' };
  }

  /** Without a history there is no state, and so nothing to hide. */
  #fingerprint(text: string): string {
    return this.#history?.fingerprint(text) ?? `=${text}`;
  }
}
