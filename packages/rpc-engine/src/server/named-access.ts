import { decodeUtf8, encodeUtf8 } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { AnswerDetails, CallHead } from '../call-messages.ts';
import { isHolderMethod, maxStoredAnswerBytes } from '../named/named-protocol.ts';
import type { NamedHead, OpenedAnswer, OpenedCall, OpenedJournal } from '../named/named-protocol.ts';
import { decodeText, encodeValue } from '../values.ts';
import type { CallIdentity } from './call-identity.ts';
import { encodeFailure } from './encode-reply.ts';
import { movableEntriesOf, movedForm } from './finished-keys.ts';
import type { FinishedKeys } from './finished-keys.ts';
import type { Journal, JournalCipher } from './journal.ts';
import { isUnfinishedCall } from './journal-claim.ts';
import { blockedBy } from './open-calls.ts';
import type { NamedState } from './opened-state.ts';
import { textOfAnswer } from './repeated-key.ts';
import type { LastAnswer, Repeat } from './repeated-key.ts';
import type { CallService } from './served-call.ts';
import type { Digest, JournalCiphers } from './server-options.ts';

export interface AccessParts {
  readonly head: CallHead;
  readonly named: NamedHead;
  readonly state: NamedState;
  readonly identity: CallIdentity;
  readonly ciphers: JournalCiphers | undefined;
  readonly service: CallService;
  readonly digest: Digest;
}

/**
 * The server's side of a call in a named session. A holder has no key and runs no hooks, so this opens and seals what it stores beside the
 * state, and tells it whether the caller may cause a write at all.
 */
export class NamedAccess {
  /** The present run of the handler has asked for that. */
  deletesSession = false;
  readonly #parts: AccessParts;
  readonly #firstKeys: FinishedKeys | undefined;
  /** The state's number when the call passed the hooks and `owner`. Undefined until it has. */
  #admittedAt: number | undefined;
  #repeatsUnfinished = false;

  constructor(parts: AccessParts) {
    this.#parts = parts;
    this.#firstKeys = parts.state.kept.openCalls.finished;
  }

  /** Whether a service with owners lets this caller claim the state. An id proves nothing, unlike a token. */
  mayClaim(owner: string | undefined): boolean {
    const { named, state } = this.#parts;
    const lacksOwner = state.isStored && state.kept.openCalls.owner === undefined;
    return owner !== undefined && !(lacksOwner && named.isOfPage === true);
  }

  /** The call has passed the hooks and `owner`. @returns its answer, if the method must not run */
  admit(journal?: Journal): Repeat | undefined {
    const { head, named, state, identity } = this.#parts;
    const { unfinished } = state.kept.openCalls;
    // Later on, the unfinished call may be this very one.
    const isFirstTime = this.#admittedAt === undefined || this.#repeatsUnfinished;
    this.#admittedAt ??= state.kept.number;
    if (named.checks === true) {
      const isBuiltIn = isHolderMethod(head.method);
      const value = encodeValue(
        isBuiltIn ? this.#openCall() : (this.#openJournal(journal) ?? this.#openAnswer()),
      );
      return { failure: isBuiltIn ? undefined : notRun(head.method), answer: { type: 'result', value } };
    }
    // Its holder has to take the lease first, and then sends the journal.
    if (!isFirstTime || head.journal === true || !isUnfinishedCall(unfinished, head.method, identity))
      return undefined;
    this.#repeatsUnfinished = true;
    return {
      failure: notRun(head.method),
      answer: { type: 'error', value: encodeFailure(blockedBy(unfinished)) },
    };
  }

  /** @returns what the holder is told before the last answer; undefined if the call has not passed the hooks and `owner` */
  verdictOn(last: LastAnswer): { details: AnswerDetails; answer?: Uint8Array | undefined } | undefined {
    const { kept, isOutdated } = this.#parts.state;
    if (this.#admittedAt === undefined) return undefined;
    if (this.#repeatsUnfinished) return { details: { verdict: 'repeats' } };
    const isDeleted = this.deletesSession && last.type === 'result';
    if (!isDeleted && kept.number === this.#admittedAt)
      return { details: { verdict: isOutdated ? 'outdated' : 'read' } };
    const details = {
      verdict: isDeleted ? 'deleted' : 'changed',
      movedKeys: this.#movedKeys(isDeleted),
    } as const;
    // The result of a deletion may be an export of what is deleted.
    return { details, answer: isDeleted && last.value !== undefined ? undefined : this.#seal(last) };
  }

  #movedKeys(isDeleted: boolean): string[] | undefined {
    const { state, named, digest } = this.#parts;
    if (named.movesKeys !== true) return undefined;
    state.kept.fitFinishedKeys();
    const { finished } = state.kept.openCalls;
    if (finished === this.#firstKeys && !isDeleted) return undefined;
    const [before, after] = [new Set(movableEntriesOf(this.#firstKeys)), new Set(movableEntriesOf(finished))];
    const moved = isDeleted ? before.union(after) : before.difference(after);
    return [...moved].map((entry) => movedForm(digest, entry));
  }

  get #answerCipher(): JournalCipher | undefined {
    const { head, named, state, identity, ciphers } = this.#parts;
    const cipher = ciphers?.ofCall(
      JSON.stringify(['answer', state.id, named.call, head.method, identity.owner]),
    );
    return typeof cipher === 'string' ? undefined : cipher;
  }

  #seal(last: LastAnswer): Uint8Array | undefined {
    if ((last.value?.length ?? 0) > maxStoredAnswerBytes) return undefined;
    const data = encodeUtf8(`${last.type}\n${textOfAnswer(last)}`);
    return data.length > maxStoredAnswerBytes ? undefined : this.#answerCipher?.seal(data, undefined);
  }

  #openAnswer(): OpenedAnswer | undefined {
    const [type, text] = this.#openInput(this.#answerCipher);
    if (text === undefined) return undefined;
    return type === 'result' ? { result: decodeText(text) } : { failure: decodeText(text) as CallFailure };
  }

  /** A damaged journal gives no input, so that its call can still be abandoned. */
  #openCall(): OpenedCall | undefined {
    const { state, ciphers } = this.#parts;
    const { unfinished } = state.kept.openCalls;
    if (unfinished === undefined) return undefined;
    const [text] = this.#openInput(ciphers?.ofSecret(unfinished.secret));
    return { method: unfinished.method, input: text ? decodeText(text) : undefined };
  }

  #openJournal(journal: Journal | undefined): OpenedJournal | undefined {
    const { state, service } = this.#parts;
    const key = state.kept.openCalls.unfinished?.key;
    if (journal === undefined || key === undefined) return undefined;
    return { key, steps: service.stepsOf?.(journal, key) ?? [] };
  }

  /** @returns the first two lines of the sealed input */
  #openInput(cipher: JournalCipher | undefined): readonly string[] {
    const { input } = this.#parts.identity;
    const data = typeof input === 'object' ? cipher?.open(input, undefined) : undefined;
    return data === undefined ? [] : decodeUtf8(data).split('\n', 2);
  }
}

/** Only hooks get it. Without an error, one that caches or reads results would take `undefined` for the method's. */
function notRun(method: string): CallFailure {
  return {
    code: callFailures.notRun,
    message: `${method}: the method was not run, because the session's holder only asks whether this caller may use it`,
  };
}
