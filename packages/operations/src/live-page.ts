import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import {
  type HostAndPort,
  type HttpAnswer,
  listenHttp,
  sendAnswer,
  textAnswer,
} from '@rserpool/pool/internal';
import type { Deed, PoolView } from '@rserpool/live-page/view';
import { viewJson } from '@rserpool/live-page/view-json';
import * as z from 'zod';

export interface LivePageOptions {
  readonly at: HostAndPort;
  /** The option that chose the address, for error messages. */
  readonly option: string;
  /** Part of the link, without which the server answers nobody. Default: a random one. */
  readonly token?: string | undefined;
  /** What the page shows: processes that its visitors can kill, or a network that they can only watch. */
  readonly source: 'processes' | 'network';
  /** Called at intervals while somebody watches. @param previous what that browser has got last */
  readonly view: (previous: PoolView | undefined) => PoolView;
  readonly intervalMs: number;
  /** Does what a visitor asks for. @returns a sentence if that is impossible. Without it, the page can change nothing. */
  readonly act?: (deed: Deed) => string | undefined;
}

export interface LivePage {
  /** With the token that the server asks for. */
  readonly url: string;
  /** Browsers that show the page now. */
  readonly viewerCount: number;
  /** Sends a last view, and stops serving. */
  close(): Promise<void>;
}

const deedSchema = z.object({
  verb: z.enum(['start', 'kill', 'unplug', 'hang', 'wake', 'drain']),
  who: z.string(),
});
/** A deed that a page sends, as JSON. */
const maxDeedBytes = 1_000;
/** A browser that does not read misses the last view after this time. */
const lastViewLimitMs = 1_000;

function livePageFile(): string {
  return createRequire(import.meta.url).resolve('#live.html');
}

/**
 * Serves the live page with a view of something that runs outside the browser. Other users of this machine lack the token, and web pages
 * of others fail at the checks of `Host` (in {@link listenHttp}) and `Origin`.
 * @throws RSerPoolError when the address cannot be bound
 */
export async function serveLivePage(options: LivePageOptions): Promise<LivePage> {
  const { act, at, intervalMs, source, view } = options;
  const page = pageFor(source);
  const token = options.token ?? randomBytes(16).toString('base64url');
  // The page puts its views into words itself. Other programs get them with texts.
  const streams = new Map([
    ['/views', new Viewers(view, (current) => current)],
    ['/events', new Viewers(view, viewJson)],
  ]);

  const answer = async (request: IncomingMessage): Promise<HttpAnswer | Viewers | 'done'> => {
    const { headers, method, url = '' } = request;
    const [path = '', query] = url.split('?', 2);
    if (headers.origin !== undefined && headers.origin.replace(/^https?:\/\//, '') !== headers.host)
      return textAnswer(403, 'Another web page asked for this.\n');
    if (!isSame(new URLSearchParams(query).get('token') ?? '', token))
      return textAnswer(403, 'The token is missing or wrong: open the link that the command printed.\n');
    if (path === '/act' && act !== undefined) {
      return method === 'POST' ? answerDeed(act, request) : textAnswer(405, 'Only POST works here.\n');
    }
    const viewers = streams.get(path);
    if (path !== '/' && viewers === undefined) return textAnswer(404, 'There is nothing here.\n');
    if (method !== 'GET') return textAnswer(405, 'Only GET works here.\n');
    return viewers ?? page.answer;
  };
  // A proxy passes its own name on. Where nothing can be changed, the token protects enough.
  const names = act === undefined ? 'any' : 'own';
  const server = await listenHttp(at, { option: options.option, names }, (request, response) => {
    response.setHeader('content-security-policy', page.policy);
    response.setHeader('referrer-policy', 'no-referrer');
    void answer(request).then((result) => {
      if (result instanceof Viewers) result.add(response);
      else if (result === 'done') response.writeHead(204).end();
      else sendAnswer(request, response, result);
    });
  });
  const timer = setInterval(() => {
    for (const viewers of streams.values()) viewers.refresh();
  }, intervalMs);
  return {
    url: `http://${server.address}/?${new URLSearchParams({ token }).toString()}`,
    get viewerCount(): number {
      return [...streams.values()].reduce((sum, { size }) => sum + size, 0);
    },
    async close(): Promise<void> {
      clearInterval(timer);
      await Promise.all(Array.from(streams.values(), (viewers) => viewers.end()));
      await server.close();
    },
  };
}

/** The built page, which gets its view from this server, and may load and run only what is in it. */
function pageFor(source: string): { readonly answer: HttpAnswer; readonly policy: string } {
  const body = readFileSync(livePageFile(), 'utf8').replace(
    '<html lang="en">',
    `<html lang="en" data-source="${source}">`,
  );
  const hashes = (tag: string): string =>
    Array.from(body.matchAll(new RegExp(`<${tag}>([^]*?)</${tag}>`, 'g')), ([, text = '']) => {
      return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
    }).join(' ');
  const rules = [
    ...["default-src 'none'", `script-src ${hashes('script')}`, `style-src ${hashes('style')}`],
    ...[
      "connect-src 'self'",
      'img-src data:',
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
    ],
  ];
  return {
    answer: { status: 200, contentType: 'text/html; charset=utf-8', body },
    policy: rules.join('; '),
  };
}

/** Takes the same time for every wrong token. */
function isSame(given: string, token: string): boolean {
  const [one, other] = [given, token].map((text) => createHash('sha256').update(text).digest());
  return one !== undefined && other !== undefined && timingSafeEqual(one, other);
}

async function answerDeed(
  act: NonNullable<LivePageOptions['act']>,
  request: IncomingMessage,
): Promise<HttpAnswer | 'done'> {
  // A form of another web page cannot send this type.
  if (request.headers['content-type']?.startsWith('application/json') !== true)
    return textAnswer(415, 'The content type must be application/json.\n');
  const deed = deedSchema.safeParse(await bodyOf(request));
  if (!deed.success) return textAnswer(400, 'Expected something like {"verb":"kill","who":"A"}.\n');
  const obstacle = act(deed.data);
  return obstacle === undefined ? 'done' : textAnswer(409, obstacle);
}

/** @returns undefined if it is no JSON, too long, or never complete */
async function bodyOf(request: IncomingMessage): Promise<unknown> {
  let text = '';
  try {
    for await (const part of request) {
      text += String(part);
      if (text.length > maxDeedBytes) return undefined;
    }
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The browsers that watch. One that reads too slowly skips views, and gets the latest when it is ready. */
class Viewers {
  readonly #view: LivePageOptions['view'];
  readonly #toJson: (view: PoolView) => object;
  /** With the view that each has got last. */
  readonly #responses = new Map<ServerResponse, PoolView | undefined>();

  constructor(view: LivePageOptions['view'], toJson: (view: PoolView) => object) {
    this.#view = view;
    this.#toJson = toJson;
  }

  get size(): number {
    return this.#responses.size;
  }

  add(response: ServerResponse): void {
    // nginx would collect the views otherwise
    response.writeHead(200, {
      'content-type': 'text/event-stream',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
    });
    response.on('close', () => this.#responses.delete(response));
    this.#send([response], undefined);
  }

  refresh(): void {
    const ready = [...this.#responses].filter(([response]) => !response.writableNeedDrain);
    // Browsers that keep up with each other share a view.
    for (const previous of new Set(ready.map(([, view]) => view))) {
      const responses = ready.flatMap(([response, view]) => (view === previous ? response : []));
      this.#send(responses, previous);
    }
  }

  async end(): Promise<void> {
    const signal = AbortSignal.timeout(lastViewLimitMs);
    const endings = Array.from(this.#responses, ([response, previous]) => {
      this.#send([response], previous);
      return once(response.end(), 'close', { signal });
    });
    await Promise.allSettled(endings);
  }

  #send(responses: readonly ServerResponse[], previous: PoolView | undefined): void {
    const view = this.#view(previous);
    const event = `data: ${JSON.stringify(this.#toJson(view))}\n\n`;
    for (const response of responses) {
      this.#responses.set(response, view);
      response.write(event);
    }
  }
}
