import { PassThrough } from 'node:stream';
import { requestType } from '../browser/protocol.ts';
import { isOwnHost } from '../http/own-host.ts';
import { ApiError } from './api-error.ts';
import type { Callers } from './callers.ts';
import { allowingHeaders, refusingHeaders } from './origins.ts';
import { PageRelay } from './page-relay.ts';
import type { RelayedPool } from './relayed-call.ts';

export interface WebRouteParts {
  readonly pool: RelayedPool;
  readonly callers: Callers;
  /** Beside the route's own. */
  readonly origins: readonly string[];
  readonly hasKey: boolean;
}

/** A relay with the platform's `Request` and `Response`. */
export function webRoute(parts: WebRouteParts): (request: Request) => Promise<Response> {
  const { pool, callers } = parts;
  const relay = new PageRelay();
  return async (request) => {
    const headers = new Headers({ 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' });
    try {
      admit(request, headers, parts);
      if (request.method === 'OPTIONS') return new Response(null, { status: 204, headers });
      const { method, body } = callOf(request, parts);
      const headersDistinct = Object.fromEntries(
        [...request.headers].map(([name, value]) => [name, [value]]),
      );
      const caller = callers.of({ headersDistinct }, []);
      return await new Promise((resolve, reject) => {
        const respond = (own: Record<string, string>): PassThrough => {
          const frames = new PassThrough();
          for (const [name, value] of Object.entries(own)) headers.set(name, value);
          resolve(new Response(webStreamOf(frames, request), { headers }));
          return frames;
        };
        relay.serve({ pool, method, caller, respond, signal: request.signal }, body).catch(reject);
      });
    } catch (thrown) {
      const { status, code, message } = await ApiError.from(thrown, pool.host.log, false);
      return Response.json({ error: { code, message } }, { status, headers });
    }
  };
}

/** @param answer gets the headers of CORS @throws ApiError */
function admit(request: Request, answer: Headers, { origins, pool }: WebRouteParts): void {
  const origin = request.headers.get('origin');
  if (origin === null || isOwnOrigin(origin, request)) return;
  const isAllowed = origins.includes(origin);
  const asked = request.headers.get('access-control-request-headers') ?? undefined;
  const headers = isAllowed
    ? allowingHeaders(origin, asked, true)
    : refusingHeaders(origin, request.url, pool.host.log);
  for (const [name, value] of headers) answer.set(name, value);
  if (!isAllowed)
    throw new ApiError(403, 'wrong-origin', "this origin is not in the handler's option 'origins'");
}

/** A foreign page can point its own name at our address (DNS rebinding), and is then of the same origin. It cannot with a certificate. */
function isOwnOrigin(origin: string, { headers, url }: Request): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, host } = new URL(origin);
  if (protocol !== 'https:' && !isOwnHost(host, { names: [], admitsDotless: false })) return false;
  const site = headers.get('sec-fetch-site');
  return site === null
    ? host === (headers.get('x-forwarded-host') ?? headers.get('host') ?? new URL(url).host)
    : site === 'same-origin';
}

/** @throws ApiError */
function callOf(
  { method, headers, body, url }: Request,
  { hasKey, pool }: WebRouteParts,
): { method: string; body: AsyncIterable<Uint8Array> } {
  if (method !== 'POST') throw new ApiError(405, 'wrong-method', "expected a POST of 'rserpool/browser'");
  // No form can send this type, and no foreign script without a preflight.
  if (body === null || headers.get('content-type') !== requestType)
    throw new ApiError(415, 'wrong-type', "expected a request of 'rserpool/browser'");
  if (!hasKey) {
    const text =
      "all instances need the same secret key. Make one with 'openssl rand -hex 32', and set RSERPOOL_KEY to it";
    pool.host.log('error', 'no key', { text, pool: pool.name });
    throw new ApiError(500, 'no-key', text);
  }
  try {
    return { method: decodeURIComponent(new URL(url).pathname.split('/').findLast(Boolean) ?? ''), body };
  } catch {
    throw new ApiError(400, 'bad-request', "expected the method's name in percent-encoded UTF-8");
  }
}

/** Frameworks tell in either of two ways that the page has left. The stream holds the request, whose signal is silent once that is collected. */
function webStreamOf(frames: PassThrough, request: Request): ReadableStream<Uint8Array> {
  const chunks: AsyncIterator<Uint8Array> = frames[Symbol.asyncIterator]();
  const cancel = (): void => void frames.destroy();
  request.signal.addEventListener('abort', cancel);
  frames.on('close', () => request.signal.removeEventListener('abort', cancel));
  return new ReadableStream({
    async pull(controller) {
      const next = await chunks.next().catch(() => undefined);
      if (next?.done === false) controller.enqueue(next.value);
      else controller.close();
    },
    cancel,
  });
}
