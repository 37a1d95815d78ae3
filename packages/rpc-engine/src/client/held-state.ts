import { isChangeOf, join } from '@rserpool/pool-engine/internal';
import type { Answer, Received } from '../call-messages.ts';
import { historyNameOf } from '../history-name.ts';
import { HeldJournal } from './held-journal.ts';

/** A session as it was saved. */
export interface SavedSession {
  readonly cookie: Uint8Array;
  /** What has happened since that whole cookie was sealed: the fields that differ, and the new name of the history. */
  readonly since?: { readonly change: Uint8Array | undefined; readonly history: string } | undefined;
  /** It keeps that cookie as long as it can: `in-calls` until a call ends, `always` also then. Default: each server sends a new one. */
  readonly keepsWhole?: 'in-calls' | 'always' | undefined;
  /** The segments of its unfinished call. */
  readonly journal?: readonly Uint8Array[] | undefined;
  /** Servers refuse it if it was saved longer ago. */
  readonly maxAgeMs?: number | undefined;
}

const noAnswers: readonly Received<Answer>[] = [];

/** The state of a session as its client holds it. An answer names the state that its call has left, and counts only when that is here. */
export class HeldState {
  /** Of the unfinished call that the cookie names. */
  journal: HeldJournal | undefined;
  readonly keepsWhole: SavedSession['keepsWhole'];
  /** The token that the state is from, until a server has accepted it. */
  #from: SavedSession | undefined;
  #whole: Uint8Array | undefined;
  /** What differs from `#whole`. */
  #change: Uint8Array | undefined;
  /** The number of the state in these; -1 for a token, which does not show it. */
  #number = 0;
  /** Answers that tell of a state whose cookie has not come yet, oldest first. */
  #early: Received<Answer>[] | undefined;

  constructor(from: SavedSession | undefined) {
    if (from === undefined) return;
    this.#from = from;
    this.#whole = from.cookie;
    this.#change = from.since?.change;
    this.keepsWhole = from.keepsWhole;
    this.#number = -1;
    this.journal = from.journal && new HeldJournal(from.journal);
  }

  get from(): SavedSession | undefined {
    return this.#from;
  }

  get number(): number {
    return this.#number;
  }

  /** The last cookie that had all fields. */
  get whole(): Uint8Array | undefined {
    return this.#whole;
  }

  get change(): Uint8Array | undefined {
    return this.#change;
  }

  /** What the next server gets. */
  get cookie(): Uint8Array | undefined {
    return this.#whole && this.#change ? join(this.#whole, this.#change) : this.#whole;
  }

  /** Answers that will count with the next cookie. */
  get early(): readonly Received<Answer>[] {
    return this.#early ?? noAnswers;
  }

  /** @returns whether the answer counts now. If not, it comes out of {@link install}. */
  admit(answer: Received<Answer>): boolean {
    if (answer.head.status !== undefined) return true; // it says nothing about the state, and no cookie follows it
    if (answer.cookie === undefined && answer.head.state === this.#number) return true;
    (this.#early ??= []).push(answer);
    return false;
  }

  /** @returns the answers that count now */
  install(cookie: Uint8Array): readonly Received<Answer>[] {
    const answers = this.#early ?? noAnswers;
    this.#early = undefined;
    this.#change = this.#whole !== undefined && isChangeOf(this.#whole, cookie) ? cookie : undefined;
    if (this.#change === undefined) this.#whole = cookie;
    this.#number = answers.at(-1)?.head.state ?? this.#number;
    this.#from = undefined;
    return answers;
  }

  /** The session has left its server, so nobody has the state that early answers tell of. */
  detach(): void {
    this.#early = undefined;
    if (this.keepsWhole !== undefined) return;
    // Copies, so that the messages around them can be freed.
    this.#whole = this.#whole?.slice();
    this.#change = this.#change?.slice();
  }

  /** What another client needs to continue from this state. @param history the name of this state's history */
  toSaved(history: string | undefined): SavedSession | undefined {
    const { whole: cookie, change, keepsWhole } = this;
    if (cookie === undefined || keepsWhole === undefined || history === undefined)
      return cookie && { cookie };
    const isWhole = change === undefined && (historyNameOf(cookie) ?? history) === history;
    return isWhole ? { cookie } : { cookie, since: { change, history } };
  }

  /** The journal that a server has opened for a call. @param ofCall the one that a call without a state has from an earlier try */
  openJournal({ opens, ofState }: Answer, ofCall: HeldJournal | undefined): HeldJournal {
    const held = ofState === true ? this.journal : ofCall;
    const journal = (opens === 'held' ? held : undefined) ?? new HeldJournal();
    if (ofState === true) this.journal = journal;
    return journal;
  }
}
