import { request as httpRequest, STATUS_CODES } from 'node:http';
import type { Agent, ClientRequest, IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { RSerPoolError } from 'rserpool';
import { messageOf } from '../gateway-error.ts';
import { maxHeaderBytes } from '../http-listener.ts';
import type { ListenOptions } from '../listener.ts';
import type { BalancedRequestOptions } from '../pools/balancing-agent.ts';
import { reset } from '../pools/sockets.ts';
import { hasBody, pairs, responseHeaders } from './http-headers.ts';

/** RFC 9110 section 9.2.2. */
const idempotent = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);
/** A request that crashes its server must not take the whole pool with it. */
const maxAttempts = 3;
/** A larger request body is not kept, so its request is not repeated. */
const maxKeptBytes = 65_536;
/** A response is held back up to these limits: while the client has seen nothing, another can replace it. */
const hold = { maxBytes: 262_144, maxMs: 250 };

export interface ExchangeOptions extends Pick<ListenOptions, 'metrics' | 'log'> {
  readonly agent: Agent;
  /** How long the connection to a server may be silent before the response begins. */
  readonly timeoutMs: number;
}

interface Forwarding {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** For the server. */
  readonly headers: readonly string[];
  readonly onUpgrade?: (answer: IncomingMessage, server: Socket, head: Buffer) => void;
}

/** One request on its way to a server, and the response on its way back. */
export class HttpExchange {
  readonly #options: ExchangeOptions;
  readonly #forwarding: Forwarding;
  readonly #used = new Set<string>();
  /** The body so far; undefined if the request must not be repeated. */
  #kept: Buffer[] | undefined;
  #attempts = 0;
  /** The attempt under way. Events of earlier ones are ignored. */
  #current: ClientRequest | undefined;

  constructor(options: ExchangeOptions, forwarding: Forwarding) {
    this.#options = options;
    this.#forwarding = forwarding;
    if (idempotent.has(forwarding.request.method ?? '')) this.#kept = [];
  }

  start(): void {
    const { request, response } = this.#forwarding;
    response.on('close', () => {
      if (!response.writableFinished || !request.complete) this.#abandon();
    });
    if (this.#kept !== undefined && hasBody(request)) {
      let sizeBytes = 0;
      request.on('data', (chunk: Buffer) => {
        sizeBytes += chunk.length;
        if (sizeBytes > maxKeptBytes) this.#kept = undefined;
        this.#kept?.push(chunk);
      });
    }
    try {
      this.#attempt();
    } catch (thrown) {
      this.#giveUp(400, messageOf(thrown)); // Node's client is stricter than its server
    }
  }

  #attempt(): void {
    const { request, headers, onUpgrade } = this.#forwarding;
    const { agent, timeoutMs } = this.#options;
    const options: BalancedRequestOptions = {
      agent,
      method: request.method,
      path: request.url,
      headers,
      maxHeaderSize: maxHeaderBytes,
      used: this.#used,
    };
    const attempt = httpRequest(options);
    attempt.maxHeadersCount = 0;
    this.#current = attempt;
    this.#attempts++;
    const onClose = (): void => this.#failed(attempt, new Error('closed without a response'));
    attempt.setTimeout(timeoutMs, () => this.#giveUp(504, `no response within ${timeoutMs} ms`));
    let received: IncomingMessage | undefined;
    attempt.on('close', onClose).on('error', (error) => {
      // A server may refuse an upload and close. The write that then fails must not hide its answer.
      if (received?.complete !== true) this.#failed(attempt, error);
    });
    attempt.on('response', (answer) => {
      received = answer;
      attempt.off('close', onClose).setTimeout(0);
      this.#receive(attempt, answer);
    });
    if (onUpgrade !== undefined) {
      attempt.on('upgrade', (answer, server, head) => {
        this.#current = undefined;
        onUpgrade(answer, server.setTimeout(0), head);
      });
    }
    for (const chunk of this.#kept ?? []) attempt.write(chunk);
    if (hasBody(request)) passBody(request, attempt);
    else attempt.end();
  }

  #receive(attempt: ClientRequest, answer: IncomingMessage): void {
    answer.on('error', (error) => this.#failed(attempt, error));
    if (this.#kept === undefined || answer.headers['content-type']?.startsWith('text/event-stream')) {
      this.#respond(answer, []);
      return;
    }
    const held: Buffer[] = [];
    let sizeBytes = 0;
    const release = (): void => {
      clearTimeout(timer);
      answer.off('data', onData).off('end', release);
      if (attempt === this.#current) this.#respond(answer, held.splice(0));
    };
    const onData = (chunk: Buffer): void => {
      held.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > hold.maxBytes) release();
    };
    const timer = setTimeout(release, hold.maxMs);
    answer.on('data', onData).on('end', release);
  }

  #respond(answer: IncomingMessage, held: readonly Buffer[]): void {
    const { response } = this.#forwarding;
    this.#kept = undefined;
    try {
      response.writeHead(answer.statusCode ?? 0, answer.statusMessage, responseHeaders(answer));
    } catch (thrown) {
      this.#giveUp(502, `invalid response: ${messageOf(thrown)}`);
      return;
    }
    response.write(Buffer.concat(held)); // even if empty: it sends the headers of a quiet stream
    passBody(answer, response);
  }

  #failed(attempt: ClientRequest, error: Error): void {
    if (attempt !== this.#current) return;
    // 503 promises that no server has seen the request.
    if (error instanceof RSerPoolError) this.#giveUp(this.#used.size === 0 ? 503 : 502, error.message);
    else if (this.#kept === undefined || this.#attempts >= maxAttempts)
      this.#giveUp(502, `the server failed, and may have acted on the request: ${error.message}`);
    else {
      this.#abandon();
      this.#options.metrics.retries.inc();
      this.#attempt();
    }
  }

  #abandon(): void {
    this.#forwarding.request.unpipe().resume(); // a client may read only once it has sent everything
    this.#current?.destroy();
    this.#current = undefined;
  }

  #giveUp(status: number, text: string): void {
    const { request, response } = this.#forwarding;
    this.#abandon();
    this.#options.log('warn', 'request failed', { text, status, servers: [...this.#used] });
    if (response.headersSent) {
      reset(request.socket);
      return;
    }
    const body = `rserpool proxy: ${text}\n`;
    const headers = {
      'Content-Type': 'text/plain; charset=utf-8',
      'Content-Length': Buffer.byteLength(body),
    };
    response.writeHead(status, STATUS_CODES[status], headers).end(body);
  }
}

/** Passes what is left of a body, and its trailers. */
function passBody(from: IncomingMessage, to: ClientRequest | ServerResponse): void {
  const end = (): void => {
    if (to.destroyed) return;
    to.addTrailers(pairs(from.rawTrailers));
    to.end();
  };
  if (from.readableEnded) end();
  else from.on('end', end).pipe(to, { end: false });
}
