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

  constructor({ method, delivered, resume: last, state, history }: ProgressParts) {
    const { checkpoint } = last;
    // Behind what the reader has, all that the last run did is done anew.
    const isAnew = delivered.count <= (checkpoint?.items ?? 0);
    const resume = isAnew ? { checkpoint } : last;
    this.position = new StreamPosition(delivered, resume);
    this.#method = method;
    this.#state = state;
    this.#history = history;
    this.#resume = resume;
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

  /** @returns the text for the client, if that has another */
  news(): string | undefined {
    if (this.#resume === this.#lastLooked) return undefined;
    this.#lastLooked = this.#resume;
    const text = resumeText(this.#resume);
    return text === this.#told ? undefined : (this.#told = text);
  }

  /** What the run has changed is dropped, and no other follows. */
  onUndone(): void {
    this.#state = this.#check = undefined;
  }

  /** Other calls have changed these fields. */
  onOthers(names: readonly string[]): void {
    const { others = [] } = this.#resume;
    this.#check?.onOthers(names);
    if (names.some((name) => !others.includes(name)))
      this.#resume = { ...this.#resume, others: [...new Set([...others, ...names])] };
  }

  /**
   * @param isPaced its changes are looked at, which takes time in proportion to the state
   * @returns whether the item is to be sent, or why the stream cannot go on
   */
  onItem(item: EncodedValue, isPaced: boolean): boolean | CallFailure {
    const { position } = this;
    const kind = position.add(item);
    if (kind === 'diverged') return diverged(this.#method, position.delivered.count);
    const looks = isPaced || position.isContinuing || this.#check !== undefined;
    const own = looks && this.#state !== undefined ? this.#state.changes() : noFields;
    const failure = this.#failureAt(false, own ?? noFields);
    if (failure !== undefined || kind === 'repeated') return failure ?? false;
    const listed = own === undefined ? this.#resume.own : this.#listed(own);
    const { prologue } = position;
    this.#hasChanges ||= own === undefined || own.size > 0 || listed !== undefined;
    if ((listed ?? prologue ?? this.#resume.own) !== undefined)
      this.#resume = { ...this.#resume, own: listed, prologue };
    return true;
  }

  /** @returns why the run must not commit */
  failureToCommit(isEnd: boolean): CallFailure | undefined {
    const { position } = this;
    if (isEnd && !position.hasCaughtUp) return diverged(this.#method, position.delivered.count);
    return this.#check && this.#failureAt(true, this.#state?.changes() ?? noFields);
  }

  /** The state is committed. @param history its name before the call's checkpoints, and now */
  onCheckpoint(history: readonly string[]): void {
    const { position } = this;
    const { others, isIncomplete } = position.hasCaughtUp ? ({} as Resume) : this.#resume;
    this.#hasChanges = false;
    this.#resume = { checkpoint: { ...position.checkpoint(), history }, others, isIncomplete };
  }

  /** A run from a checkpoint leaves nothing out, so it needs no list. */
  #listed(own: Fields): Resume['own'] {
    const { position } = this;
    if (position.hasCheckpoint) return undefined;
    const before = new Map(this.#resume.own);
    const listed = new Map(Array.from(this.#check?.lacking ?? [], (name) => [name, '']));
    for (const [name, text] of own) {
      const first = position.count === 1 ? this.#fingerprint(text) : (before.get(name) ?? '');
      listed.set(
        name,
        position.count === 1 || (first !== '' && first === this.#fingerprint(text)) ? first : '',
      );
    }
    return listed.size === 0 ? undefined : [...listed];
  }

  #failureAt(commits: boolean, own: Fields): CallFailure | undefined {
    const { hasSkipped, hasCaughtUp } = this.position;
    const wrong = this.#check?.check({ hasSkipped, hasCaughtUp, commits, own });
    if (wrong === undefined) return undefined;
    const message = `${this.#method}: ran again, and could commit another ${wrong} than a single run. Commit each step with 'await call.checkpoint()' right after its 'yield'`;
    return { code: callFailures.streamDiverged, message, done: 'perhaps' };
  }

  /** Without a history the client keeps nothing for us, and the text stays here. */
  #fingerprint(text: string): string {
    return this.#history?.fingerprint(text) ?? `=${text}`;
  }
}
