// Which journal belongs to which call.
import { encodeUtf8 } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { CallHead } from '../call-messages.ts';
import { textOfValue } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { CallIdentity } from './call-identity.ts';
import type { ClientLink } from './client-link.ts';
import type { HostedCall, HostedSession } from './hosted-session.ts';
import { Journal } from './journal.ts';
import type { JournalOrigin } from './journal.ts';
import { blockedBy } from './open-calls.ts';
import type { UnfinishedCall } from './open-calls.ts';
import { randomName } from './session-history.ts';

/** An input of this size still fits into a message beside the largest state. */
const maxKeptInputBytes = 1_500;
/** The segment with an input of this size fits into a message. */
const maxPrefaceBytes = 1_000_000;

export interface Claimant {
  readonly call: HostedCall;
  readonly identity: CallIdentity;
  readonly link: ClientLink;
  readonly session: HostedSession;
}

/** @returns the journal of an earlier run or try, which has yet to be loaded; undefined if this call continues none */
export function claimHeldJournal(claimant: Claimant): Journal | CallFailure | undefined {
  const { call, identity, session } = claimant;
  if (session.kept === undefined) return journalOf(claimant, originOf(call.head));
  const { unfinished } = session.kept.openCalls;
  // A check only reads the journal.
  if (session.named !== undefined && call.head.named?.checks === true && unfinished?.method === call.method)
    return journalOf(claimant, 'retry', unfinished.secret);
  if (!isUnfinishedCall(unfinished, call.method, identity) || session.runsSteps)
    return session.named && otherCall(call.method);
  identity.adopt(unfinished.key);
  // No other call may change the state under the replay.
  if (unfinished.overflow !== undefined)
    session.kept.setOpenCalls({ unfinished: { ...unfinished, overflow: undefined } });
  return journalOf(claimant, originOf(call.head), unfinished.secret);
}

/** Whether a call repeats the unfinished one, and so continues it. */
export function isUnfinishedCall(
  unfinished: UnfinishedCall | undefined,
  method: string,
  identity: CallIdentity,
): unfinished is UnfinishedCall {
  return (
    unfinished?.method === method &&
    unfinished.inputDigest === identity.inputDigest &&
    [undefined, unfinished.nameDigest].includes(identity.nameDigest)
  );
}

/** Makes the call its session's unfinished one. */
export function claimNewJournal(claimant: Claimant): Journal | CallFailure {
  const { call, identity, link, session } = claimant;
  const { kept } = session;
  const earlier = kept?.openCalls.unfinished;
  if (earlier !== undefined) return blockedBy(earlier);
  const preface = session.named && prefaceOf(identity.input);
  if (preface !== undefined && encodeUtf8(preface).length > maxPrefaceBytes) {
    const message = `${call.method}: a named session stores the input of a call with steps, so that may take ${maxPrefaceBytes} bytes of JSON at most. Pass an id instead of the data.`;
    return { code: 'invalid-argument', message };
  }
  const secret = randomName(link.options.host) + randomName(link.options.host);
  const journal = journalOf(claimant, 'new', kept && secret);
  if (!(journal instanceof Journal)) return journal;
  const { input, inputDigest, nameDigest, keyEntry } = identity;
  const isShort =
    typeof input === 'string' &&
    encodeUtf8(JSON.stringify(input.slice(0, maxKeptInputBytes))).length <= maxKeptInputBytes;
  const key = identity.readKey();
  kept?.setOpenCalls({
    unfinished: {
      method: call.method,
      input: isShort ? input : undefined,
      inputDigest,
      nameDigest,
      keyEntry,
      hasParent: identity.hasParent || undefined,
      key,
      secret,
    },
  });
  const fingerprints =
    session.named &&
    link.options.ciphers?.macsOf(JSON.stringify(['repeat', session.named.id, call.method, inputDigest]));
  journal.begin({ ofState: kept !== undefined, fingerprints }, preface);
  if (kept === undefined) journal.claim(identity.owner);
  return journal;
}

/** Any holder of a named session can resume its call, and so needs the whole input. */
function prefaceOf(input: EncodedValue): string {
  return typeof input === 'object' ? textOfValue(input, 'input') : (input ?? '');
}

function otherCall(method: string): CallFailure {
  const message = `${method}: the session's unfinished call has another method or input, or its journal is damaged. Abandon that call.`;
  return { code: callFailures.stateConflict, message };
}

function originOf({ attempt, repeats, page, departure, interrupted, named }: CallHead): JournalOrigin {
  // A browser client leaves a stream by ending its request, and then makes the call again to finish it.
  const finishesLeftStream = page !== undefined && departure !== undefined;
  if (attempt === 1 || repeats !== undefined || finishesLeftStream) return 'retry';
  // Every holder of a named session confirms the journal as a page does.
  if (page === undefined || (named !== undefined && named.isOfPage !== true)) return 'failover';
  return interrupted === true ? 'reconnect' : 'roaming';
}

/** @param secret undefined without a state: the pool's key then seals the journal, for this call alone */
function journalOf(
  { call, identity, link, session }: Claimant,
  origin: JournalOrigin,
  secret?: string,
): Journal | CallFailure {
  const { ciphers } = link.options;
  const { method, head } = call;
  if (ciphers === undefined)
    return { code: callFailures.failed, message: `${method}: this server has no steps` };
  const holder = head.page === undefined ? link.connection.identity : { page: true }; // any gateway may relay for a page
  const cipher =
    secret === undefined
      ? ciphers.ofCall(JSON.stringify([identity.keyFor(undefined), identity.inputDigest, holder]))
      : ciphers.ofSecret(secret);
  if (typeof cipher === 'string') return { code: callFailures.failed, message: `${method}: ${cipher}` };
  return new Journal({
    origin,
    cipher,
    taken: head.taken,
    readsAhead: head.named?.readsAhead === true,
    routing: head.page,
    isRepeatable: !link.options.service.once.has(method),
    scheduler: link.options.scheduler,
    host: link.options.host,
    budget: link.options.service.budget,
    send: (segment, details) => session.answer('journal', head.id, segment, details),
    fail: (failure) => {
      if (failure.code === callFailures.stateRefused) link.options.meter?.onStateRefused('journal');
      call.abandon(failure);
    },
  });
}
