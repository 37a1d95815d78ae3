// Reads what `rserpool/rpc/browser` sends. Anybody can send it, so nothing in it is taken on trust.
import {
  type CallPosition,
  decodeText,
  maxValueDepth,
  measureJson,
  textHeapBytes,
} from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import type { Lookup, NamedTry, PageRequest } from '../browser/protocol.ts';
import { maxTokenLength, readSegments } from '../client/session-token.ts';
import { ApiError } from './api-error.ts';
import { exceededInputLimit } from './input-limits.ts';
import type { BodyLimits } from './request-room.ts';

/** What a page keeps of a call for the next gateway. By changing it, a page can mislead only its own call. */
export interface PagePosition extends CallPosition {
  /** Nothing reads it, but the next request may reach a relay of 1.0.0, which rejects a position without it. */
  readonly hasCheckpoint: false;
  /** If it is made of the session's history, which has moved on since. */
  readonly key?: string | undefined;
  /** The name of that history in the page's token. */
  readonly history?: string | undefined;
  /** The reader has left at the next item, with which the checksum was this. */
  readonly leftAt?: string | undefined;
}

export const startPosition: PagePosition = { attempts: 0, items: 0, hasCheckpoint: false };

export interface ReadRequest extends Omit<PageRequest, 'input' | 'position' | 'journal' | 'token'> {
  /** At most one of these two is defined. */
  readonly token: string | undefined;
  readonly named: NamedTry | undefined;
  readonly journal: readonly Uint8Array[] | undefined;
  /** Returns the input once, so that an open call does not retain it. @throws TransportError if it exceeds a limit */
  readonly takeInput: () => unknown;
  readonly position: PagePosition | undefined;
}

/** A request and its position are flat objects with a dozen members. These limits leave room for those of later versions. */
const maxEnvelopeSyntaxBytes = 65_536;
const maxPositionLength = 65_536;
const maxPrefixesLength = 1_000;
/** An open call holds its body, the body's members, and their encoded form. */
const copiesOfBody = 3;
/** A segment of a journal becomes a Uint8Array. In the body, it follows a dot and has at least 39 characters. */
const segment = { heapBytes: 200, minLength: 39 };

export const pageRequestLimits: BodyLimits = {
  // Room for the largest token with its journal, and for an input with bytes in base64.
  maxBytes: maxTokenLength + 1_500_000,
  measure(text) {
    if (measureJson(text).syntaxBytes > maxEnvelopeSyntaxBytes)
      throw new ApiError(
        400,
        'bad-request',
        "expected a request of 'rserpool/rpc/browser', got JSON with too many elements or levels",
      );
    return copiesOfBody * textHeapBytes(text) + segment.heapBytes * mostSegmentsIn(text);
  },
  // The token and the journal are ASCII, and are copied once. Other members can be copied twice.
  leastHeapBytes(text) {
    const textBytes = textHeapBytes(text);
    const sealedLength = memberLength(text, 'token') + memberLength(text, 'journal');
    const otherBytes = textBytes * (1 - sealedLength / text.length);
    return textBytes + sealedLength + 2 * otherBytes + segment.heapBytes * mostSegmentsIn(text);
  },
};

/** The length of a member that is a string without quotes in it; 0 if there is none. */
function memberLength(text: string, name: string): number {
  const opening = `"${name}":"`;
  const at = text.indexOf(opening);
  return at < 0 ? 0 : Math.max(0, text.indexOf('"', at + opening.length) - at - opening.length);
}

function mostSegmentsIn(text: string): number {
  let count = 0;
  for (let at = text.indexOf('.'); at >= 0; at = text.indexOf('.', at + segment.minLength)) count++;
  return count;
}

type Fields = Readonly<Record<string, unknown>>;

/** Its name is as secret as the token. Other keys are never taken from a page, or it could name those of other callers. */
const historyKey = /^[\dA-Za-z+/=]{16,24}\/\d{1,9}$/;

/** @param text has passed {@link pageRequestLimits} @throws ApiError */
export function readPageRequest(text: string): ReadRequest | Lookup {
  try {
    const body: unknown = JSON.parse(text);
    if (isLookup(body)) return body;
    if (isRequest(body)) {
      const position: unknown = body.position === undefined ? undefined : JSON.parse(body.position);
      const journal = body.journal === undefined ? undefined : readSegments(body.journal);
      if (
        (position === undefined || isPosition(position)) &&
        (journal !== undefined || body.journal === undefined)
      )
        return knownMembers(body, position, journal);
    }
  } catch {
    // The readers report mistakes by throwing.
  }
  throw new ApiError(400, 'bad-request', "expected a request of 'rserpool/rpc/browser'");
}

/** Other members are dropped, since the budget for requests does not count their parsed form. */
function knownMembers(
  body: PageRequest,
  position: ReadRequest['position'],
  journal: ReadRequest['journal'],
): ReadRequest {
  const { id, tries, token, key, leftMs, firm, run, resendBytes, moved, replaces, interrupted, prefixes } =
    body;
  const routing = { roams: body.roams === true, resendBytes, moved, replaces, interrupted };
  const { losses } = body;
  const leaves = body.leaves === true;
  const takeInput = readInput(body.input);
  return {
    id,
    tries,
    token: typeof token === 'string' ? token : undefined,
    named: typeof token === 'object' ? knownOfNamed(token) : undefined,
    key,
    leftMs,
    firm,
    run,
    leaves,
    ...routing,
    position: position && { ...position, hasCheckpoint: false },
    prefixes,
    losses: losses && {
      total: losses.total,
      recent: losses.recent,
      carriedMs: losses.carriedMs,
      survivor: losses.survivor && {
        elementId: losses.survivor.elementId,
        outlived: losses.survivor.outlived,
      },
    },
    lostRelay: body.lostRelay === true,
    journal,
    takeInput,
  };
}

function knownOfNamed(named: NamedTry): NamedTry {
  const { session, sinceMs, resumes, stopAfter, stream } = named;
  const { entryId, count } = named.earlierCalls;
  // Such a request is answered before the hooks. A stranger must not find the session's count by trying numbers.
  const earlierCalls = sinceMs === undefined ? { count: 0 } : { entryId, count };
  const [hasLostRace, resumesStopped] = [named.hasLostRace === true, named.resumesStopped === true];
  const isRepeat = named.isRepeat === true;
  return {
    session,
    earlierCalls,
    sinceMs,
    hasLostRace,
    resumes,
    resumesStopped,
    isRepeat,
    stopAfter,
    stream,
  };
}

/** An input beyond a limit fails its call, whereas a malformed one fails the request. */
function readInput(text: string): ReadRequest['takeInput'] {
  const exceeded = exceededInputLimit(measureJson(text), maxValueDepth);
  let input = exceeded === undefined ? decodeText(text) : undefined;
  return () => {
    if (exceeded !== undefined) throw new TransportError('message-size', exceeded);
    const taken = input;
    input = undefined;
    return taken;
  };
}

const isCount = (value: unknown): boolean =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) < 2 ** 48;
const isText = (value: unknown, maxLength = Infinity): boolean =>
  typeof value === 'string' && value.length <= maxLength;

function isLookup(body: unknown): body is Lookup {
  const { id, run, ticket = '' } = body as Fields;
  return id === undefined && isText(run, 64) && isText(ticket);
}

function isRequest(body: unknown): body is PageRequest {
  const {
    run,
    journal = '',
    replaces = '',
    prefixes = '',
    resendBytes,
    moved = false,
    interrupted = false,
    losses,
  } = body as Fields;
  const { id, tries, input, token = '', key = '', position = '', leftMs, firm = false } = body as Fields;
  return (
    [id, run, replaces].every((name) => isText(name, 64)) &&
    isCount(tries) &&
    (losses === undefined || areLossCounts(losses)) &&
    isText(position, maxPositionLength) &&
    isText(prefixes, maxPrefixesLength) &&
    (isText(token) || isNamedTry(token)) &&
    [input, key, journal].every((text) => isText(text)) &&
    [leftMs, resendBytes].every((number) => typeof (number ?? 0) === 'number') &&
    [firm, moved, interrupted].every((flag) => typeof flag === 'boolean')
  );
}

function isNamedTry(token: unknown): boolean {
  const { session, earlierCalls, sinceMs = 0, resumes = '', stopAfter = 0, stream = '' } = token as Fields;
  const { entryId = '', count } = Object(earlierCalls) as Fields;
  return (
    isText(session) &&
    [count, sinceMs, stopAfter].every(isCount) &&
    [entryId, resumes, stream].every((id) => isText(id, 64))
  );
}

function areLossCounts(losses: unknown): boolean {
  const { total, recent, carriedMs, survivor } = losses as Fields;
  const { elementId, outlived } = (survivor ?? { elementId: 0, outlived: 0 }) as Fields;
  return survivor !== null && [total, recent, carriedMs, elementId, outlived].every(isCount);
}

function isPosition(position: unknown): position is PagePosition {
  const { attempts, items, key, ...texts } = position as Fields;
  return (
    [attempts, items].every(isCount) &&
    (key === undefined || (typeof key === 'string' && historyKey.test(key))) &&
    Object.entries(texts).every(([name, text]) => name === 'hasCheckpoint' || isText(text, 2_000))
  );
}
