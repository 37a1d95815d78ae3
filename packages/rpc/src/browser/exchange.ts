// One HTTP request to a relay, and the frames of its response.
import { decodeFrame } from './frames.ts';
import type { Frame, WireError } from './frames.ts';
import type { HttpClient } from './http-client.ts';
import { eventType, overloadedType } from './protocol.ts';
import type { Lookup, PageRequest } from './protocol.ts';
import { networkFailure, redactUrls, redirectFailure, RequestFailure } from './request-failure.ts';
import { retryAfterMsOf } from './retry-policy.ts';

/** A slow line may need this long for each character of a request, and the relay is silent until it has them all. */
const uploadMsPerCharacter = 0.05;

export interface Endpoint {
  readonly http: HttpClient;
  readonly url: string;
  readonly signal: AbortSignal;
}

/** Waits for the network, and rejects if that stays silent. */
type Watch = <T>(waiting: Promise<T>, extraMs?: number) => Promise<T>;

/** @throws RequestFailure */
export async function* exchange(
  { http, url, signal }: Endpoint,
  sent: PageRequest | Lookup,
  watch: Watch = (waiting) => waiting,
  onRelayResponse?: () => void,
): AsyncGenerator<Frame> {
  const body = JSON.stringify(sent);
  const request = 'id' in sent ? sent : undefined;
  const startMs = performance.now();
  const response = await watch(http.post(url, body, signal), body.length * uploadMsPerCharacter);
  const { status, headers } = response;
  const type = headers.get('content-type') ?? '';

  if (status > 501)
    throw new RequestFailure(statusText(status, url), {
      type: 'bad-gateway',
      status,
      retryAfterMs: retryAfterMsOf(headers),
      durationMs: performance.now() - startMs,
    });
  if (type.startsWith(overloadedType) && response.body) {
    yield request === undefined
      ? { type: 'miss', miss: 'elsewhere' }
      : await readOverloaded(response.body, watch);
    return;
  }
  if (!type.startsWith(eventType) || !response.body)
    throw await watch(rejectionOf(response, url, request, body.length));
  http.onRelayResponse(response);
  onRelayResponse?.();
  yield* readFrames(response.body, watch);
}

/** @throws RequestFailure */
async function readOverloaded(body: ReadableStream, watch: Watch): Promise<Frame> {
  for await (const frame of readFrames(body, watch)) if (frame.type === 'overloaded') return frame;
  throw new RequestFailure('the response was cut off', { type: 'network' });
}

async function* readFrames(body: ReadableStream, watch: Watch): AsyncGenerator<Frame> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let incompleteLine = '';
  for (;;) {
    const chunk = await watch(
      reader.read().catch((thrown: unknown) => Promise.reject(networkFailure(thrown))),
    );
    if (chunk.done) return;
    const lines = chunk.value.split('\n');
    lines[0] = incompleteLine + (lines[0] ?? '');
    incompleteLine = lines.pop() ?? '';
    for (const line of lines)
      if (/^(data: ?)?\{/.test(line)) yield decodeFrame(line.slice(line.indexOf('{')));
  }
}

async function rejectionOf(
  response: Response,
  url: string,
  request: PageRequest | undefined,
  bodyLength: number,
): Promise<RequestFailure> {
  const { status, headers } = response;
  const body = (await response.json().catch(() => null)) as { error?: Partial<WireError> } | null;
  const done = request?.tries === 0 && status < 500 ? false : undefined;
  // After a 307, the login page gets a POST, which it may not allow.
  if (response.redirected && (response.ok || status === 405) && body?.error?.code === undefined)
    return redirectFailure(url, 'foreign', done);
  const { code = `http-${status}`, message = statusText(status, url) + hintFor(response, bodyLength) } =
    body?.error ?? {};
  const retryAfterMs = retryAfterMsOf(headers);
  return new RequestFailure(message, {
    type: 'rejected',
    status,
    retryAfterMs,
    error: { code, message, done },
  });
}

function hintFor({ ok, status }: Response, bodyLength: number): string {
  if (status === 413)
    return `: a proxy or framework rejects a request of ${bodyLength} characters, which includes the session's state. Raise its body limit (nginx: client_max_body_size).`;
  return ok ? ', but the response is not from a handler or gateway. Check the URL and its route.' : '';
}

function statusText(status: number, url: string): string {
  return `status ${status} from ${redactUrls(url)}`;
}
