import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ConnectOptions } from '@rserpool/rpc';
import {
  type Caller,
  type CallingPool,
  clientOf,
  headerOf,
  PageRelay,
  requestType,
} from '@rserpool/rpc/internal';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { answerJson, readEnvelope, sessionHeader, streamType } from './json-call.ts';
import { measureBody, readJson } from './json.ts';

/** An input alone fits into the message of a call. An envelope also has room for bytes in base64, and for the largest token with 2 MiB of journal. */
const maxBodyBytes = { input: 1_000_000, envelope: 6_000_000 };

/** What a POST asks for. */
export interface PostedCall {
  readonly pool: FollowedPool;
  readonly method: string;
  readonly caller: Caller;
  /** The route `/v1/calls`, whose body has the token beside the input. */
  readonly hasEnvelope: boolean;
  /** The idempotency key is used as given, as by the library's clients, and not scoped to the caller. */
  readonly isTrusted: boolean;
}

/** Makes a call for each POST. Sessions travel with the requests, so any gateway can take the next one. */
export class HttpCalls {
  readonly #options: ConnectOptions;
  readonly #clients = new Map<string, CallingPool>();
  readonly #pages: PageRelay;

  constructor(options: ConnectOptions, memoryBudget: boolean, maxDeliveryAttempts: number | undefined) {
    this.#options = { ...options, maxDeliveryAttempts };
    this.#pages = new PageRelay({ memoryBudget });
  }

  /** By the name of their pool. Each is made at its first call. */
  get clients(): ReadonlyMap<string, CallingPool> {
    return this.#clients;
  }

  /** @throws ApiError, CallError */
  async serve(call: PostedCall, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { name, user } = call.pool;
    // A `Content-Type` among the page's own headers stands in front.
    const isOfPage = call.hasEnvelope && request.headers['content-type']?.endsWith(requestType) === true;
    const token = headerOf(request, sessionHeader);
    if (token !== undefined && !call.hasEnvelope) response.setHeader(sessionHeader, token); // a failed call leaves it as it is
    const client = this.#clients.getOrInsertComputed(name, () => clientOf(name, this.#options, user));
    const { survey } = client.client;
    const left = new AbortController();
    response.on('close', () => left.abort());
    const { method, caller, hasEnvelope, isTrusted } = call;
    const chunks = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
    response.on('finish', () => request.resume()); // drops the rest of a body that is refused
    if (isOfPage) {
      const respond = (headers: Record<string, string>): ServerResponse => {
        response.writeHead(200, headers);
        return response;
      };
      await this.#pages.serve({ pool: client, method, caller, respond, signal: left.signal }, chunks);
      caller.warnAboutKey(client, survey.lacksOwners);
      return;
    }
    await this.#pages.room.read(
      client.host,
      chunks,
      { maxBytes: hasEnvelope ? maxBodyBytes.envelope : maxBodyBytes.input, measure: measureBody },
      async (text) => {
        const body = readJson(text);
        if (left.signal.aborted) return;
        const given = hasEnvelope ? readEnvelope(body) : { input: body, token };
        const key = headerOf(request, 'Idempotency-Key');
        const session = given.token ?? token;
        const options = {
          signal: left.signal,
          key: isTrusted ? key : key && caller.scoped(key, session !== undefined),
          meta: caller.meta,
        };
        const wantsStream = headerOf(request, 'Accept')?.includes(streamType) === true;
        await answerJson(
          client,
          {
            method,
            input: given.input,
            token: session,
            hasTokenInBody: hasEnvelope,
            wantsStream,
            options,
          },
          response,
        ).finally(() => caller.warnAboutKey(client, survey.lacksOwners));
      },
    );
  }

  announceDrain(): void {
    this.#pages.announceDrain();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }
}
