import { isDeepStrictEqual } from 'node:util';
import {
  callFailures,
  diverged,
  encodeValue,
  historyNameOf,
  joinResume,
  keyMarkOf,
  renewalOf,
  repeatsEffects,
  splitResume,
  textOfValue,
  tokenNameOf,
} from '@rserpool/rpc-engine';
import type {
  CallFailure,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallSession,
  LossCounts,
  PendingCall,
  SavedSession,
  StepStatus,
} from '@rserpool/rpc-engine';
import { TransportError, maxCookieBytes } from '@rserpool/pool-engine';
import { deferred } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/runtime';
import { sameWhole } from '../browser/protocol.ts';
import type { Frame, Update } from '../browser/frames.ts';
import { wireKeyOf } from '../client/call-request.ts';
import { rejectionOfSave } from '../client/save-options.ts';
import { readToken, textOf, tokenOf } from '../client/session-token.ts';
import { digest } from '../server/state-keys.ts';
import type { Caller } from './callers.ts';
import { FrameWriter } from './frame-writer.ts';
import type { FrameSource, Respond } from './frame-writer.ts';
import { startPosition } from './page-request.ts';
import type { PagePosition, ReadRequest } from './page-request.ts';
import type { PausePolicy } from './pause-policy.ts';
import { wireErrorOf } from './wire-error.ts';
import type { RelayedPool } from './wire-error.ts';

/** A smaller cookie always travels whole. */
const minKeptBytes = 2_048;
/** Behind a page's token, one for each call that has used up its key and got no token: only a call that succeeds makes a token younger. */
const spentMark = '~';
const malformedToken =
  "the session token is malformed. Pass the unchanged result of 'save()', or start a new session.";

export interface RunParts {
  readonly pool: RelayedPool;
  readonly method: string;
  readonly caller: Caller;
  readonly request: ReadRequest;
  readonly respond: Respond;
  readonly newTicket: () => string;
}

/** What a relay needs of a run, in any kind of session. */
export interface RelayedRun {
  readonly writer: FrameWriter;
  /** Resolves when the writer has closed, and nothing more is done for the call. */
  readonly ended: Promise<unknown>;
  readonly isStream: boolean;
  readonly hasLosses: boolean;
  /** Ends the run, and has its page resend the call. */
  move(): void;
}

/**
 * Carries one run of a page's call: from the position that the page has, until the call or the connection ends.
 *
 * The relay keeps nothing that counts. Each frame has the position and the token that belong to it, and the page takes both together. So an
 * item and its position share a frame, and whatever the servers have done beyond the page's last frame is done again, under the same keys.
 * No step starts before the page has confirmed the journal, and it does that only when its reader has asked for what follows.
 */
export class RelayedCall implements CallObserver, FrameSource, RelayedRun {
  /** The async context of the HTTP request that has started the run. */
  readonly context = AsyncContext.capture();
  readonly writer: FrameWriter;
  readonly ended: Promise<void>;
  readonly #closed = deferred();
  readonly #pool: RelayedPool;
  readonly #method: string;
  readonly #request: ReadRequest;
  readonly #pauses: PausePolicy;
  readonly #session: CallSession | undefined;
  /** The page's token, and the marks behind it. */
  readonly #from: SavedSession | undefined;
  readonly #marks: string;
  /** Undefined until the engine has taken the call. */
  #pending: PendingCall | undefined;
  /** What the page has once the frames so far have arrived: the position, the whole cookie, and the number of segments if there are steps. */
  #position: PagePosition;
  #whole: Uint8Array | undefined;
  #segments: number | undefined;
  /** The checksums of the stream's prefixes that the page has. */
  #prefixes: string | undefined;
  #losses: LossCounts | undefined;
  #isStream = false;
  /** The handler uses the state, so its items are void if that changes. */
  #isPaced = false;
  /** The call has come again to where its reader has left. */
  #hasLeft = false;
  #isOver = false;

  constructor({ pool, method, caller, request, respond, newTicket }: RunParts, pauses: PausePolicy) {
    const { token, position = startPosition, tries, journal } = request;
    const [bare = ''] = token?.split(spentMark, 1) ?? [];
    const from = readToken(bare);
    const history = from && historyOf(from);
    const attempts = Math.max(position.attempts, tries);
    this.#pool = pool;
    this.#method = method;
    this.#request = request;
    this.#pauses = pauses;
    this.#from = from;
    this.#whole = from?.cookie;
    this.#marks = token?.slice(bare.length) ?? '';
    this.#session =
      token === undefined
        ? undefined
        : pool.client.session(from && { ...from, journal, keepsWhole: keepsWhole(this.#whole) });
    this.#position = { ...position, attempts, history };
    this.#prefixes = request.prefixes;
    this.#losses = request.losses;
    this.ended = this.#closed.promise;
    // Before the call: a browser that has had a head does not repeat the request by itself.
    this.writer = new FrameWriter(this, respond, newTicket);
    const notDone = attempts > 0 ? undefined : false;
    if (token === '') this.#session?.call({ method, isSave: true }, this);
    else if (token !== undefined && from === undefined)
      this.#fail({ code: callFailures.stateRefused, message: malformedToken }, notDone);
    else if (position.history !== history && repeatsEffects(position.resume, position.items))
      // No server has seen which fields the other call has changed, and a charge with another input would be a second one.
      this.#fail(diverged(method, position.items), undefined);
    else {
      try {
        this.#pending = (this.#session ?? pool.client).call(this.#orderOf(caller), this);
      } catch (thrown) {
        if (!(thrown instanceof TransportError)) throw thrown;
        this.#fail({ code: 'invalid-argument', message: `${method}: ${thrown.message}` }, notDone);
      }
    }
  }

  get isStream(): boolean {
    return this.#isStream;
  }

  get hasLosses(): boolean {
    return this.#losses !== undefined;
  }

  move(): void {
    this.writer.move();
  }

  /** A quiet stream that uses the state must notice another call's change too. */
  onQuiet(): void {
    this.#add({});
  }

  onRoom(): void {
    this.#pending?.giveCredit(this.#position.items);
  }

  onPause(): ReturnType<FrameSource['onPause']> {
    const segments = this.#segments;
    return {
      ...this.#pauses.termsOf(this.#isStream),
      onConfirmed: () => {
        this.#pauses.onConfirmed();
        if (segments !== undefined) this.#pending?.confirm(segments);
      },
    };
  }

  onClose(): void {
    this.#isOver = true;
    if (this.#session === undefined) this.#pending?.cancel();
    else this.#session.close();
    this.#closed.resolve();
  }

  onLost(): void {
    this.#tellLosses();
  }

  onStream(): void {
    if (this.#isStream) return;
    this.#isStream = true;
    this.#pending?.expectStream();
    // Other calls may move the history from now on, so the page has to know the key that was made of it.
    this.#position = { ...this.#position, key: this.#historyKey };
    // Apart from the first item, which the page takes only when its reader asks.
    this.#add({ stream: true, position: JSON.stringify(this.#position) });
    this.writer.split();
  }

  onItem(value: unknown): void {
    this.onStream();
    const before = this.#position;
    const { position, paced } = this.#pending ?? {};
    this.#isPaced = paced !== undefined;
    if (before.leftAt !== undefined) {
      this.#hasLeft = position?.checksum === before.leftAt;
      this.#pending?.cancel(position?.items);
      return;
    }
    this.#splitBehindItem();
    const leave = paced === 'changed' && { leave: JSON.stringify({ ...before, leftAt: position?.checksum }) };
    // A stored token without a history spends its key with any item, which decides the keys of its later calls.
    const hasEffect = before.history === undefined || repeatsEffects(position?.resume, position?.items ?? 0);
    this.#addValue('item', value, { ...leave, ...(hasEffect && this.#spent), ...this.#advance() });
  }

  onJournal(opens: 'new' | 'held' | undefined): void {
    this.#splitBehindItem();
    if (opens === 'new' || (opens === 'held' && this.#segments === undefined)) {
      this.#isPaced = false;
      this.#segments = opens === 'new' ? 0 : (this.#request.journal?.length ?? 0);
      if (this.#hasLeft) this.#position = { ...this.#position, leftAt: undefined };
      this.writer.split();
      // A journal is asked for before the hooks have run, so that must not make the token younger.
      this.#add({ opens, bound: true, ...(opens === 'new' && this.#commit()), ...this.#advance() });
    }
    const { segments = [] } = this.#pending?.journal ?? {};
    const added = segments.slice(this.#segments).map(textOf);
    const texts = [this.writer.frame?.segments ?? [], added].flat();
    this.#pauses.onSegments(added);
    this.#segments = segments.length;
    if (texts.length > 0) this.#add({ segments: texts.join('.') });
  }

  onTimeoutHold(holdsTimeout: boolean): void {
    this.#add({ holdsTimeout });
  }

  onStepStatus(status: StepStatus | undefined): void {
    this.#splitBehindItem();
    this.#add({ steps: status ?? 'none' });
  }

  onStepDelayed(): void {
    this.#add({ delayed: true });
  }

  onAwaitsPage(isIdle: boolean): void {
    this.#pauses.onAwaitsPage(isIdle);
    this.writer.pause();
  }

  onCommit(): void {
    if (this.#position.leftAt === undefined) this.#add({ ...this.#commit(), ...this.#advance() });
  }

  onEnd(outcome: CallOutcome): void {
    if (this.#isOver) return;
    if (this.#segments !== undefined) this.writer.split(); // a reader who leaves at the last item has not seen it end
    if (this.#pending?.isFinished === true) this.#add({ finished: true, ...this.#commit() });
    if ('saved' in outcome) this.#onSaved({ cookie: outcome.saved, journal: outcome.journal });
    else if ('result' in outcome) {
      if (this.#position.leftAt === undefined || this.#hasLeft) this.#addValue('result', outcome.result, {});
      else this.#fail(diverged(this.#method, this.#position.items + 1), undefined);
    } else if (this.#from !== undefined && this.#pending !== undefined && this.#isOurSave(outcome.failure)) {
      const rejection = rejectionOfSave(this.#pending.order.input);
      if (rejection !== undefined) return this.#fail({ code: 'invalid-argument', message: rejection }, false);
      if (renewalOf(this.#pending.order.input) !== undefined) {
        const order = { ...this.#pending.order, isSave: true, key: undefined };
        this.#pending = this.context.run(() => this.#session?.call(order, this));
        return;
      }
      // As it is: only a call that passes the hooks makes a token younger.
      this.#add({ result: JSON.stringify(tokenOf({ ...this.#from, journal: this.#request.journal })) });
    } else if (!isOfThisRelay(outcome.failure)) {
      // The token now says that the call has overflowed, which lets another one shorten the state.
      if (outcome.failure.code === callFailures.stateTooLarge && this.#segments !== undefined)
        this.#add(this.#commit());
      if (outcome.failure.isReply === true && outcome.isRead !== true) this.#add(this.#spent);
      this.#fail(outcome.failure, outcome.done);
    }
    this.#end();
  }

  get #spent(): Update {
    return this.#from === undefined || this.#segments !== undefined ? {} : { spent: spentMark };
  }

  get #historyKey(): string | undefined {
    return this.#session !== undefined && (this.#request.key ?? '') === '' ? this.#pending?.key : undefined;
  }

  #onSaved(saved: SavedSession): void {
    if (this.#from === undefined) this.#end({ type: 'new-session', token: tokenOf(saved) });
    else
      this.#add({
        ...this.#commit(),
        finished: saved.journal === undefined,
        result: JSON.stringify(tokenOf(saved)), // with a journal, it can exceed the limit of values
      });
  }

  #orderOf(caller: Caller): CallOrder {
    const { id, takeInput, key = '', leftMs, firm, journal, leaves, interrupted } = this.#request;
    const { name, host } = this.#pool;
    const from = this.#from;
    const mark = from && keyMarkOf(from.cookie);
    const resume = joinResume({ rest: this.#position.resume, prefixes: this.#prefixes });
    let wireKey = from === undefined ? wireKeyOf(name, `page/${id}`) : this.#position.key;
    if (key !== '') wireKey = wireKeyOf(name, caller.scoped(key, from !== undefined), mark);
    else if (from !== undefined && this.#marks !== '')
      wireKey ??= `${historyOf(from) ?? tokenNameOf(from.cookie)}/${this.#marks.length + 1}`;
    return {
      method: this.#method,
      isByName: true,
      input: encodeValue(takeInput(), 'input'),
      meta: caller.meta,
      key: wireKey,
      deadlineMs: host.nowMs() + (leftMs ?? Infinity),
      isDeadlineExplicit: firm === true,
      page: {
        routing: this.#pauses.routing,
        isInterrupted: interrupted,
        position: { ...this.#position, resume },
        losses: this.#losses,
        journal,
        hasLeft: leaves === true && journal !== undefined,
        ownerKey: key === '' ? undefined : wireKeyOf(name, `owner/${digest(key)}`, mark),
      },
    };
  }

  #isOurSave({ code }: CallFailure): boolean {
    return (
      this.#method === 'save' && code === callFailures.unknownMethod && !this.#pool.client.survey.hasOwnSave
    );
  }

  #advance(): Update {
    const reached = { ...this.#position, ...this.#pending?.position, key: this.#historyKey };
    const { rest, prefixes = this.#prefixes } = splitResume(reached.resume);
    const changes = prefixes !== this.#prefixes && prefixes !== undefined && { prefixes };
    this.#position = { ...reached, resume: rest };
    this.#prefixes = prefixes;
    const { attempts, items, checksum, hasCheckpoint } = reached;
    // With steps, the token and the journal have all else.
    const position =
      this.#segments === undefined ? this.#position : { attempts, items, checksum, hasCheckpoint };
    return { position: JSON.stringify(position), ...changes };
  }

  /** @param isWanted false: only if the state has changed */
  #commit(isWanted = true): Update {
    const saved = this.#session?.saved;
    if (saved === undefined) return {};
    const history = historyOf(saved);
    const changed = history === undefined || history !== this.#position.history;
    if (!changed && !isWanted) return {};
    this.#position = { ...this.#position, history };
    const isSameHistory = !changed && history === (this.#from && historyOf(this.#from));
    // This token takes the place of one that the frame has already, so it cannot refer to that.
    const isKnown = saved.cookie === this.#whole && this.writer.frame?.token?.includes(sameWhole) !== false;
    const token = tokenOf(saved, isKnown ? sameWhole : undefined) + (isSameHistory ? this.#marks : '');
    this.#whole &&= saved.cookie;
    // A reader that leaves at this frame's item has nothing left to commit.
    return { token, bound: true, leave: undefined, ...(changed && { changed }) };
  }

  #addValue(name: 'item' | 'result', value: unknown, more: Update): void {
    try {
      const text = textOfValue(value, name);
      // A stream that has changed nothing need not run again for the sake of a younger token.
      this.#add({ ...more, ...(name === 'result' && this.#commit(!this.#isStream)), [name]: text });
    } catch (thrown) {
      if (!(thrown instanceof TransportError)) throw thrown;
      this.#fail({ code: callFailures.notData, message: thrown.message }, undefined);
    }
  }

  #fail(failure: CallFailure, done: boolean | undefined): void {
    const call = { pool: this.#pool, method: this.#method, serversLost: this.#losses?.total };
    this.#add({ error: this.context.run(() => wireErrorOf(failure, done, call)) });
    this.#end();
  }

  #add(more: Update): void {
    this.#tellLosses();
    this.writer.add(this.#isPaced ? { ...more, bound: true } : more);
  }

  /** The page's next request continues the counts, so that `maxDeliveryAttempts` holds for the call and not only for this run. */
  #tellLosses(): void {
    const losses = this.#pending?.lossCounts;
    if (losses === undefined || isDeepStrictEqual(losses, this.#losses)) return;
    this.#losses = losses;
    this.writer.add({ losses });
  }

  /** The page stores a frame when its reader asks for the item in it. */
  #splitBehindItem(): void {
    if (this.writer.frame?.item !== undefined) this.writer.split();
  }

  #end(last?: Frame): void {
    this.#isOver = true;
    this.writer.end(last);
  }
}

function historyOf({ cookie, since }: SavedSession): string | undefined {
  return since?.history ?? historyNameOf(cookie);
}

/** A state that fits into one cookie is whole again after each call. A larger one stays a whole cookie with a change. */
function keepsWhole({ length }: ArrayLike<number> = []): SavedSession['keepsWhole'] {
  return length < minKeptBytes ? undefined : length <= maxCookieBytes ? 'in-calls' : 'always';
}

/** The relay is closing, or has lost a server as it took a stream back. The page tries again. */
function isOfThisRelay({ code, isReply }: CallFailure): boolean {
  return isReply !== true && (code === callFailures.closed || code === callFailures.withdrawn);
}
