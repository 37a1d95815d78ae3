import { request as httpRequest, STATUS_CODES } from 'node:http';
import type { Agent, ClientRequest, IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { RSerPoolError } from '@rserpool/pool';
import { lossesText } from '@rserpool/pool-engine/internal';
import { maxTimerMs, messageOf } from '@rserpool/runtime';
import { type Failure, isUnavailable } from '../engines/balancer.ts';
import { idempotentMethods, RequestLosses, safeMethods } from '../engines/request-losses.ts';
import type { Server } from '../engines/server.ts';
import { maxHeaderBytes } from '../http-listener.ts';
import type { ListenOptions } from '../listener.ts';
import type { BalancedRequestOptions, Placement } from '../pools/balancing-agent.ts';
import type { FollowedPool } from '../pools/followed-pool.ts';
import { reset } from '../pools/sockets.ts';
import { hasBody, pairs, responseHeaders } from './http-headers.ts';
import { loggedPath } from './logged-url.ts';
import type { ServerCookie } from './server-cookie.ts';
import { type BodyLimits, isEventStream, watchResponse } from './stalled-body.ts';
import type { Sticky } from './sticky.ts';
import type { Outcome, Visit } from './visit.ts';

/** A larger request body is not kept, so its request is not repeated. */
const maxKeptBytes = 65_536;
/** A response is held back up to these limits: while the client has seen nothing, another can replace it. */
const hold = { maxBytes: 262_144, maxMs: 250 };

type Failed = Exclude<Outcome, 'ok' | 'client-left'>;

/** What clients read. The cause is only in the log, since it names servers, registrars and the pool. */
const publicTexts: Readonly<Record<Exclude<Failed, 'refused'>, string>> = {
  'no-server': 'no server is available, and none has seen the request',
  'server-failed': 'the server failed, and may have acted on the request',
  'server-timeout': 'the server did not answer in time, and may have acted on the request',
  'gave-up': 'servers were lost while they had this request, so it is not sent again',
  'client-timeout': 'the client has stalled in a body',
};

export interface ExchangeOptions extends Pick<ListenOptions, 'metrics' | 'log'>, BodyLimits {
  readonly agent: Agent;
  readonly pool: FollowedPool;
  readonly cookie: ServerCookie | undefined;
  readonly sticky?: Sticky | undefined;
}

export interface Forwarding extends Pick<Placement, 'login' | 'stickyKey'> {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** For the server. */
  readonly headers: readonly string[];
  readonly visit: Visit;
  readonly onUpgrade?: (answer: IncomingMessage, server: Socket, head: Buffer) => void;
}

/** One request on its way to a server, and the response on its way back. */
export class HttpExchange {
  readonly #options: ExchangeOptions;
  readonly #forwarding: Forwarding;
  readonly #used = new Set<string>();
  /** The body so far; undefined if the request must not be repeated. */
  #kept: Buffer[] | undefined;
  /** Undefined until an attempt has failed. */
  #losses: RequestLosses | undefined;
  /** The attempt under way. Events of earlier ones are ignored. */
  #current: ClientRequest | undefined;
  /** The server of that attempt, once it has one. */
  #server: Server | undefined;
  /** The same, until it has been judged. */
  #unjudged: Server | undefined;
  #placedAtMs = 0;
  #hasTimedOut = false;
  #failure: Outcome | undefined;

  constructor(options: ExchangeOptions, forwarding: Forwarding) {
    this.#options = options;
    this.#forwarding = forwarding;
    if (idempotentMethods.includes(forwarding.request.method ?? '')) this.#kept = [];
    forwarding.response.on('close', () => this.#onClientDone());
  }

  start(): void {
    const { request, visit } = this.#forwarding;
    if (hasBody(request)) {
      request.on('data', (chunk: Buffer) => {
        visit.requestBytes += chunk.length;
        if (visit.requestBytes > maxKeptBytes) this.#kept = undefined;
        this.#kept?.push(chunk);
      });
    }
    try {
      this.#attempt();
    } catch (thrown) {
      this.#giveUp(400, 'refused', messageOf(thrown)); // Node's client is stricter than its server
    }
  }

  /** Answers instead of a server, and ends the connection. */
  refuse(status: number, text: string): void {
    this.#forwarding.response.shouldKeepAlive = false;
    this.#giveUp(status, 'refused', text);
  }

  #attempt(): void {
    const { request, headers, login, stickyKey, visit, onUpgrade } = this.#forwarding;
    const { agent, pool, cookie } = this.#options;
    const onPlaced = (server: Server): void => {
      this.#used.add(server.address);
      this.#losses?.onPlaced(server);
      this.#server = this.#unjudged = server;
      this.#placedAtMs = performance.now();
      visit.placed(server);
    };
    const first = (): Server | undefined => this.#losses?.doubted ?? cookie?.serverOf(request);
    const isRepeat = this.#losses !== undefined;
    const options: BalancedRequestOptions = {
      agent,
      method: request.method,
      path: request.url,
      headers,
      maxHeaderSize: maxHeaderBytes,
      placement: { pool, avoid: this.#used, stickyKey, login, first, isRepeat, onPlaced },
    };
    const attempt = httpRequest(options);
    attempt.maxHeadersCount = 0;
    this.#current = attempt;
    const onClose = (): void =>
      this.#failed(attempt, new Error('closed without a response'), attempt.reusedSocket);
    const timeoutMs = Math.min(this.#options.timeoutMs, maxTimerMs);
    const bodyTimeoutMs = Math.min(this.#options.bodyTimeoutMs ?? 0, maxTimerMs);
    let limitMs = hasBody(request) && bodyTimeoutMs > 0 ? bodyTimeoutMs : timeoutMs;
    attempt.setTimeout(limitMs, () => this.#timedOut(attempt, limitMs));
    let received: IncomingMessage | undefined;
    if (limitMs !== timeoutMs)
      attempt.on('finish', () => received ?? attempt.setTimeout((limitMs = timeoutMs)));
    attempt.on('close', onClose).on('error', (error) => {
      // A server may refuse an upload and close. The write that then fails must not hide its answer.
      if (received?.complete !== true)
        this.#failed(attempt, error, attempt.reusedSocket && received === undefined);
    });
    attempt.on('response', (answer) => {
      received = answer;
      attempt.off('close', onClose).setTimeout(0);
      this.#receive(attempt, answer);
    });
    if (onUpgrade !== undefined) {
      attempt.on('upgrade', (answer, server, head) => {
        this.#current = undefined;
        this.#addCookie(answer);
        visit.answered(101);
        visit.status = 101;
        this.#judge('works');
        onUpgrade(answer, server.setTimeout(0), head);
      });
    }
    for (const chunk of this.#kept ?? []) attempt.write(chunk);
    if (hasBody(request)) passBody(request, attempt);
    else attempt.end();
  }

  #addCookie(answer: IncomingMessage): void {
    const { cookie } = this.#options;
    if (cookie === undefined || this.#unjudged === undefined) return;
    cookie.addTo(answer, this.#forwarding.request, this.#unjudged);
  }

  #receive(attempt: ClientRequest, answer: IncomingMessage): void {
    this.#addCookie(answer);
    const isEndless = isEventStream(answer);
    this.#forwarding.visit.answered(answer.statusCode);
    if (isUnavailable(answer.statusCode)) this.#judge('unavailable', this.#blamedKey(answer));
    else if (isEndless) this.#judge('works');
    answer.on('error', (error) => this.#failed(attempt, error, false));
    if (this.#kept === undefined || isEndless) {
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
    const { response, visit } = this.#forwarding;
    this.#kept = undefined;
    try {
      response.writeHead(answer.statusCode ?? 0, answer.statusMessage, responseHeaders(answer));
    } catch (thrown) {
      this.#judge('hang-up');
      this.#giveUp(502, 'server-failed', `invalid response: ${messageOf(thrown)}`);
      return;
    }
    const start = Buffer.concat(held);
    visit.responseBytes = start.length;
    response.write(start); // even if empty: it sends the headers of a quiet stream
    passBody(answer, response);
    if (answer.readableEnded) this.#judge('works');
    else {
      answer.on('data', (chunk: Buffer) => (visit.responseBytes += chunk.length));
      answer.on('end', () => this.#judge('works'));
    }
    watchResponse(this.#options, answer, response, (side, limitMs) => this.#stalled(side, limitMs));
  }

  /** @param mayBeStale the server may have closed the connection as idle, before the request came */
  #failed(attempt: ClientRequest, error: Error, mayBeStale: boolean): void {
    // A proxy that ends closes both sides, and the server's may report first.
    if (attempt !== this.#current || this.#forwarding.request.socket.destroyed) return;
    this.#judge('hang-up');
    if (!(error instanceof RSerPoolError)) {
      const losses = this.#countFailure(mayBeStale);
      if (losses.hasGivenUp) this.#stopAfterLosses(502, losses);
      else if (this.#kept !== undefined && losses.mayRepeat) this.#repeat();
      else
        this.#giveUp(
          502,
          'server-failed',
          `the server failed, and may have acted on the request: ${error.message}`,
        );
    } else if (this.#hasTimedOut) this.#giveUp(504, 'server-timeout', error.message);
    else if (this.#used.size > 0) this.#giveUp(502, 'server-failed', error.message);
    else this.#giveUp(503, 'no-server', error.message); // 503 promises that no server has seen the request
  }

  #timedOut(attempt: ClientRequest, limitMs: number): void {
    if (attempt !== this.#current) return;
    const { request } = this.#forwarding;
    if (!request.complete && !attempt.writableNeedDrain) {
      this.#stalled('client', limitMs);
      return;
    }
    this.#judge('timeout');
    const losses = this.#countFailure(false);
    // A server that wakes up may still act on the request, and a late PUT or DELETE would undo newer ones.
    const isSafe = this.#kept !== undefined && safeMethods.includes(request.method ?? '');
    const mayRepeat = isSafe && !this.#hasTimedOut && losses.mayRepeat;
    this.#hasTimedOut = true;
    if (losses.hasGivenUp) this.#stopAfterLosses(504, losses);
    else if (mayRepeat && this.#hasBetterServer()) this.#repeat();
    else this.#giveUp(504, 'server-timeout', `no response within ${limitMs} ms`);
  }

  #countFailure(mayBeStale: boolean): RequestLosses {
    const losses = (this.#losses ??= new RequestLosses());
    const server = this.#server;
    if (server === undefined || this.#options.pool.isDraining(server)) losses.onHarmlessFailure();
    else if (mayBeStale) losses.onDoubt(server);
    else losses.onLoss(server);
    return losses;
  }

  #stopAfterLosses(status: number, { servers }: RequestLosses): void {
    const { log, metrics, pool } = this.#options;
    const { method = '', url = '' } = this.#forwarding.request;
    metrics.givenUp.count(method);
    const details = { outcome: 'gave-up', pool: pool.name, method, path: loggedPath(url), servers };
    log('warn', 'servers lost during request', details);
    const text = `${lossesText(servers.length)} while they had this request, so it is not sent again`;
    this.#giveUp(status, 'gave-up', text);
  }

  #hasBetterServer(): boolean {
    if (this.#options.cookie?.serverOf(this.#forwarding.request) !== undefined) return false;
    const { balancer } = this.#options.pool;
    return balancer.servers.some(({ address }) => !this.#used.has(address) && !balancer.isAvoided(address));
  }

  #stalled(side: 'client' | 'server', limitMs: number): void {
    const text = `the ${side} has stalled in a body for ${limitMs} ms`;
    if (side === 'server') this.#judge('timeout');
    this.#forwarding.response.shouldKeepAlive = false;
    this.#giveUp(side === 'server' ? 504 : 408, `${side}-timeout`, text);
  }

  #repeat(): void {
    this.#abandon();
    this.#options.metrics.retries++;
    this.#attempt();
  }

  /** One route can pass on a third party's 502 or 504, which must not move hashed clients. All clients without a key count as one. */
  #blamedKey({ statusCode }: IncomingMessage): string | undefined {
    const { sticky } = this.#options;
    const isHashing = sticky !== undefined && sticky.by !== 'insert';
    return isHashing && statusCode !== 503 ? (this.#forwarding.stickyKey ?? '') : undefined;
  }

  /** Only the first verdict on an attempt counts. */
  #judge(verdict: Failure | 'works', stickyKey?: string): void {
    const server = this.#unjudged;
    if (server === undefined) return;
    this.#unjudged = undefined;
    if (verdict === 'works') this.#options.pool.balancer.reached(server);
    else this.#options.pool.failedRequest(server, verdict, stickyKey);
  }

  /** The client has its response, or has left. */
  #onClientDone(): void {
    const { request, response, visit } = this.#forwarding;
    if (response.headersSent) {
      visit.status = response.statusCode;
      this.#judge('works');
    } else if (this.#unjudged !== undefined && request.complete)
      this.#options.pool.abandoned(this.#unjudged, performance.now() - this.#placedAtMs);
    visit.end(this.#failure ?? (response.writableFinished ? 'ok' : 'client-left'));
    if (!response.writableFinished || !request.complete) this.#abandon();
  }

  #abandon(): void {
    this.#forwarding.request.unpipe().resume(); // a client may read only once it has sent everything
    this.#current?.destroy();
    this.#current = undefined;
    this.#server = this.#unjudged = undefined;
  }

  #giveUp(status: number, outcome: Failed, text: string): void {
    const { request, response, visit } = this.#forwarding;
    this.#abandon();
    this.#failure ??= outcome;
    const event = outcome === 'refused' ? 'request refused' : 'request failed';
    this.#options.log('warn', event, { text, status, client: visit.client, servers: [...this.#used] });
    if (response.headersSent) {
      reset(request.socket);
      return;
    }
    const body = `rserpool proxy: ${outcome}: ${outcome === 'refused' ? text : publicTexts[outcome]}\n`;
    visit.responseBytes = Buffer.byteLength(body);
    const headers = { 'Content-Type': 'text/plain; charset=utf-8', 'Content-Length': visit.responseBytes };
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
