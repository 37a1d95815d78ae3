import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { callFailures } from '@rserpool/core';
import { CallError, connect, saveSession } from 'rserpool';
import type { CallOptions, ConnectOptions, Pool } from 'rserpool';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { ApiError } from './api-error.ts';
import { jsonLine, readJson } from './json.ts';

const sessionHeader = 'RSerPool-Session';
const streamType = 'application/x-ndjson';
/** Calls and streams under way; each may hold a megabyte. */
const maxCalls = 1_024;
/** These become `call.meta`, so that a trace continues at the server. */
const traceHeaders = ['traceparent', 'tracestate'];

type Client = Pool<new () => object>;

interface HttpCall {
  readonly method: string;
  readonly input: unknown;
  readonly token: string | undefined;
  readonly wantsStream: boolean;
  readonly options: CallOptions & { readonly signal: AbortSignal };
}

/** Makes a call for each POST. Sessions travel in a header, so nothing is kept between requests. */
export class HttpCalls {
  readonly #options: ConnectOptions;
  readonly #clients = new Map<string, Client>();
  #openCalls = 0;

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  /** @throws ApiError, CallError */
  async serve(
    { name: pool, user }: FollowedPool,
    method: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const header = (name: string): string | undefined =>
      request.headersDistinct[name.toLowerCase()]?.find((value) => value !== '');
    const token = header(sessionHeader);
    if (token !== undefined) response.setHeader(sessionHeader, token); // a failed call leaves it as it is
    if (this.#openCalls >= maxCalls)
      throw new CallError(callFailures.overloaded, `the gateway has ${maxCalls} calls under way`);
    const client =
      this.#clients.get(pool) ?? connect<new () => object>(pool, { ...this.#options, sharedUser: user });
    this.#clients.set(pool, client);
    const left = new AbortController();
    response.on('close', () => left.abort());
    const meta: Record<string, string> = {};
    for (const name of traceHeaders) {
      const value = header(name);
      if (value !== undefined) meta[name] = value;
    }
    const options = { signal: left.signal, key: header('Idempotency-Key'), meta };
    const wantsStream = header('Accept')?.includes(streamType) === true;
    this.#openCalls++;
    try {
      await answer(client, { method, input: await readJson(request), token, wantsStream, options }, response);
    } finally {
      this.#openCalls--;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }
}

async function answer(client: Client, call: HttpCall, response: ServerResponse): Promise<void> {
  const { signal } = call.options;
  const session = client.session({ from: call.token });
  try {
    const kind = call.token === undefined ? await kindOf(session, signal) : 'class';
    const result = await (kind === 'old' ? invokeOld(client, call) : invoke(session, call));
    const save = async (): Promise<string | undefined> =>
      kind === 'class' ? saveSession(session, { signal }).catch(failAfterCall) : undefined;
    if (call.wantsStream || isStream(result)) {
      response.setHeader('Content-Type', streamType);
      response.removeHeader(sessionHeader); // the stream may change the state, so the token comes last
      const items = isStream(result) ? result : [result].filter((item) => item !== undefined);
      for await (const item of items) {
        if (!response.write(jsonLine({ item: item ?? null }))) await once(response, 'drain', { signal });
      }
      response.end(jsonLine({ end: true, session: await save() }));
    } else {
      const token = await save();
      if (token !== undefined) response.setHeader(sessionHeader, token);
      response.end(jsonLine(result));
    }
  } finally {
    await session.close();
  }
}

/** What the pool serves. Asked before the call, so that none is made whose state could not be handed out. */
async function kindOf(session: object, signal: AbortSignal): Promise<'class' | 'object' | 'old'> {
  try {
    await saveSession(session, { signal });
    return 'class';
  } catch (thrown) {
    if (hasCode(thrown, callFailures.noState)) return 'object';
    if (hasCode(thrown, callFailures.oldServer)) return 'old';
    throw thrown;
  }
}

function invoke(remote: object, { method, input, options }: HttpCall): Promise<unknown> {
  // A request must not reach the client object's own methods.
  const isLocal = method === 'close' || method === 'session' || method in Object.prototype;
  const make: unknown = isLocal ? undefined : Reflect.get(remote, method);
  if (typeof make !== 'function')
    throw new CallError(callFailures.unknownMethod, `there is no method '${method}'`);
  return (make as (input: unknown, options: CallOptions) => Promise<unknown>)(input, options);
}

/** Servers of 0.1 have no tokens, so they can be called only without a session. */
function invokeOld(client: Client, call: HttpCall): Promise<unknown> {
  return invoke(client, call).catch((thrown: unknown) => {
    if (!hasCode(thrown, callFailures.needsSession)) throw thrown;
    throw new CallError(callFailures.oldServer, 'sessions over HTTP need servers of rserpool 0.2 or later');
  });
}

async function failAfterCall(thrown: unknown): Promise<never> {
  const { code, message } = await ApiError.from(thrown);
  throw new ApiError(502, code, `the call was done, but its state is lost: ${message}`, { mayBeDone: true });
}

function hasCode(thrown: unknown, code: string): boolean {
  return thrown instanceof CallError && thrown.code === code;
}

function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.asyncIterator in value;
}
