// Reads what `rserpool/browser` sends. Anybody can send it, so nothing in it is taken on trust.
import { type CallPosition, decodeText } from '@rserpool/core';
import type { Lookup, PageRequest } from '../browser/protocol.ts';
import { maxTokenLength, readSegments } from '../calls/session-token.ts';
import { ApiError } from './api-error.ts';

/** What a page keeps of a call for the next gateway. By changing it, a page can mislead only its own call. */
export interface PagePosition extends CallPosition {
  /** If it is made of the session's history, which has moved on since. */
  readonly key?: string | undefined;
  /** The name of that history in the page's token. */
  readonly history?: string | undefined;
  /** The reader has left at the next item, with which the checksum was this. */
  readonly leftAt?: string | undefined;
}

export interface ReadRequest extends Omit<PageRequest, 'input' | 'position' | 'journal'> {
  readonly journal: readonly Uint8Array[] | undefined;
  readonly input: unknown;
  readonly position: PagePosition | undefined;
}

/** Room for the largest token with its journal, and for an input with bytes in base64. */
export const maxPageRequestBytes = maxTokenLength + 1_500_000;

type Fields = Readonly<Record<string, unknown>>;

/** Its name is as secret as the token. Other keys are never taken from a page, or it could name those of other callers. */
const historyKey = /^[\dA-Za-z+/=]{16,24}\/\d{1,9}$/;

/** @throws ApiError */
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
        return { ...body, input: decodeText(body.input), position, journal };
    }
  } catch {
    // The readers report mistakes by throwing.
  }
  throw new ApiError(400, 'bad-request', "expected a request of 'rserpool/browser'");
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
  const { run = '', journal = '' } = body as Fields;
  const { id, tries, input, token = '', key = '', position = '', leftMs, firm = false } = body as Fields;
  return (
    isText(id, 64) &&
    isText(run, 64) &&
    isCount(tries) &&
    [input, token, key, position, journal].every((text) => isText(text)) &&
    typeof (leftMs ?? 0) === 'number' &&
    typeof firm === 'boolean'
  );
}

function isPosition(position: unknown): position is PagePosition {
  const { attempts, items, hasCheckpoint, key, ...texts } = position as Fields;
  return (
    [attempts, items].every(isCount) &&
    typeof hasCheckpoint === 'boolean' &&
    (key === undefined || (typeof key === 'string' && historyKey.test(key))) &&
    Object.values(texts).every((text) => isText(text, 2_000))
  );
}
