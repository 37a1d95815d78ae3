import type { IncomingMessage, ServerResponse } from 'node:http';
import { callFailures } from '@rserpool/core';
import { CallError } from 'rserpool';
import type { ConnectOptions } from 'rserpool';
import { type CallingPool, clientOf, requestType } from 'rserpool/internal';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { type Caller, headerOf } from './callers.ts';
import { answerJson, type JsonCall, readEnvelope, sessionHeader, streamType } from './json-call.ts';
import { readJson } from './json.ts';
import { PageCall, refusePage } from './page-call.ts';
import { readPageRequest } from './page-request.ts';

/** Calls and streams under way; each may hold a megabyte. */
const maxCalls = 1_024;
/** An input alone fits into the message of a call. An envelope also has room for the largest token, and for bytes in base64. */
const maxBodyBytes = { input: 1_000_000, envelope: 1_500_000 };
/** Calls of pages without a session that are remembered. */
const maxSeenCalls = 65_536;

/** What a POST asks for. */
export interface PostedCall extends Pick<JsonCall, 'isLikeLibrary'> {
  readonly pool: FollowedPool;
  readonly method: string;
  readonly caller: Caller;
  /** The route `/v1/calls`, whose body has the token beside the input. */
  readonly hasEnvelope: boolean;
  /** Its idempotency key is that of the library's clients, as it has been in 0.2. */
  readonly isTrusted: boolean;
}

/** Makes a call for each POST. Sessions travel with the requests, so any gateway can take the next one. */
export class HttpCalls {
  readonly #options: ConnectOptions;
  readonly #clients = new Map<string, CallingPool>();
  readonly #seenCalls = new Set<string>();
  #openCalls = 0;

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  /** @throws ApiError, CallError */
  async serve(call: PostedCall, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { name, user } = call.pool;
    // A `Content-Type` among the page's own headers stands in front.
    const isOfPage = call.hasEnvelope && request.headers['content-type']?.endsWith(requestType) === true;
    const token = headerOf(request, sessionHeader);
    if (token !== undefined && !call.hasEnvelope) response.setHeader(sessionHeader, token); // a failed call leaves it as it is
    if (this.#openCalls >= maxCalls) {
      const error = new CallError(callFailures.overloaded, `the gateway has ${maxCalls} calls under way`);
      if (!isOfPage) throw error;
      refusePage(response, error);
      return;
    }
    const client = this.#clients.get(name) ?? clientOf(name, this.#options, user).pool;
    this.#clients.set(name, client);
    const left = new AbortController();
    response.on('close', () => left.abort());
    this.#openCalls++;
    try {
      const { method, caller, hasEnvelope, isTrusted } = call;
      const body = await readJson(
        request,
        hasEnvelope ? maxBodyBytes.envelope : maxBodyBytes.input,
        isOfPage,
      );
      if (left.signal.aborted) return;
      if (isOfPage) {
        const page = readPageRequest(body);
        const tries =
          page.token === undefined && this.#hasSeen(page.id) ? Math.max(1, page.tries) : page.tries;
        await new PageCall(client, method, caller, { ...page, tries }, response).ended;
        return;
      }
      const given = hasEnvelope ? readEnvelope(body) : { input: body, token };
      const key = headerOf(request, 'Idempotency-Key');
      const options = {
        signal: left.signal,
        key: isTrusted ? key : key && caller.scoped(key),
        meta: caller.meta,
      };
      const wantsStream = headerOf(request, 'Accept')?.includes(streamType) === true;
      await answerJson(
        client,
        {
          method,
          input: given.input,
          token: given.token ?? token,
          hasTokenInBody: hasEnvelope,
          wantsStream,
          isLikeLibrary: call.isLikeLibrary && isTrusted,
          options,
        },
        response,
      );
    } finally {
      this.#openCalls--;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  /** If a connection that was idle breaks before a response, browsers repeat even a POST, and do not tell the page. */
  #hasSeen(id: string): boolean {
    const seen = this.#seenCalls;
    if (seen.has(id)) return true;
    if (seen.add(id).size > maxSeenCalls) seen.delete(seen.values().next().value ?? '');
    return false;
  }
}
