// A call for programs without a library: JSON in and out, and a token that the caller hands back.
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { callFailures, keyMarkOf } from '@rserpool/call-engine';
import { CallError } from 'rserpool';
import type { CallOptions } from 'rserpool';
import {
  ApiError,
  callByName,
  type CallingPool,
  cookieOf,
  isUnfinished,
  saveParts,
  sessionOf,
} from 'rserpool/internal';
import { jsonLine } from './json.ts';

export const sessionHeader = 'RSerPool-Session';
export const streamType = 'application/x-ndjson';

export interface JsonCall {
  readonly method: string;
  readonly input: unknown;
  readonly token: string | undefined;
  /** The new token goes beside the result, and not into a header. */
  readonly hasTokenInBody: boolean;
  readonly wantsStream: boolean;
  /** `save` can mean the client's own method, the key does not depend on the token, and errors keep their text. */
  readonly isLikeLibrary: boolean;
  readonly options: CallOptions & { readonly signal: AbortSignal };
}

/** @throws ApiError, CallError */
export async function answerJson(pool: CallingPool, call: JsonCall, response: ServerResponse): Promise<void> {
  const { method, input, token, isLikeLibrary, options } = call;
  const { signal } = options;
  // A request without a token cannot be told from its own retry, so its key must not depend on the session that it begins.
  const cookie = cookieOf(token ?? '');
  const gatewayKeyMark = cookie === undefined ? '' : keyMarkOf(cookie);
  const parts = { ...sessionOf(pool, undefined, { from: token }), ...(!isLikeLibrary && { gatewayKeyMark }) };
  const failAfterCall = async (thrown: unknown): Promise<never> => {
    const { code, message } = await ApiError.from(thrown, pool.host.log, isLikeLibrary);
    throw new ApiError(502, code, `the call was done, but its state is lost: ${message}`, {
      mayBeDone: true,
    });
  };
  try {
    const kind = token === undefined ? await kindOf(saveParts(parts, { signal })) : 'class';
    // Servers of 0.1 have no tokens, so they can be called only without a session.
    const result = await (kind === 'old'
      ? callByName({ ...parts, session: undefined }, method, input, options).catch(failWithoutSession)
      : callByName(parts, method, input, options));
    const save = async (): Promise<string | undefined> =>
      kind === 'class' ? saveParts(parts, { signal }).catch(failAfterCall) : undefined;
    if (call.wantsStream || isStream(result)) {
      response.setHeader('Content-Type', streamType);
      response.setHeader('X-Accel-Buffering', 'no'); // nginx would collect the items
      response.removeHeader(sessionHeader); // the stream may change the state, so the token comes last
      const items = isStream(result) ? result : [result].filter((item) => item !== undefined);
      for await (const item of items) {
        if (!response.write(jsonLine({ item: item ?? null }))) await drained(response, signal);
      }
      response.end(jsonLine({ end: true, session: await save() }));
    } else if (call.hasTokenInBody) response.end(jsonLine({ result: result ?? null, session: await save() }));
    else {
      const saved = await save();
      if (saved !== undefined) response.setHeader(sessionHeader, saved);
      response.end(jsonLine(result));
    }
  } catch (thrown) {
    if (!isUnfinished(thrown)) throw thrown;
    // Only this token has the journal. It may be too long for a header.
    const session = await saveParts(parts, { signal }).catch(() => undefined);
    const { status, code, message, details } = await ApiError.from(thrown, pool.host.log, isLikeLibrary);
    throw new ApiError(status, code, message, { ...details, session });
  } finally {
    parts.session?.close();
  }
}

/** The body of a request that has its token there. @throws ApiError */
export function readEnvelope(body: unknown = {}): { input: unknown; token: string | undefined } {
  const isObject = typeof body === 'object' && body !== null && !Array.isArray(body);
  const { input, session = null, ...others } = (isObject ? body : {}) as Record<string, unknown>;
  if (isObject && Object.keys(others).length === 0 && (session === null || typeof session === 'string'))
    return { input, token: session === null || session === '' ? undefined : session };
  throw new ApiError(400, 'bad-request', 'expected {"input":...,"session":"TOKEN"}, where both are optional');
}

/** What the pool serves. Asked before the call, so that none is made whose state could not be handed out. */
async function kindOf(firstSave: Promise<string>): Promise<'class' | 'object' | 'old'> {
  try {
    await firstSave;
    return 'class';
  } catch (thrown) {
    if (hasCode(thrown, callFailures.noState)) return 'object';
    if (hasCode(thrown, callFailures.oldServer)) return 'old';
    throw thrown;
  }
}

function failWithoutSession(thrown: unknown): never {
  if (!hasCode(thrown, callFailures.needsSession)) throw thrown;
  throw new CallError(callFailures.oldServer, 'sessions over HTTP need servers of rserpool 0.2 or later');
}

function drained(response: ServerResponse, signal: AbortSignal): Promise<unknown> {
  return once(response, 'drain', { signal }).catch(() => {
    throw new CallError('aborted', 'the caller has left');
  });
}

function hasCode(thrown: unknown, code: string): boolean {
  return thrown instanceof CallError && thrown.code === code;
}

function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.asyncIterator in value;
}
