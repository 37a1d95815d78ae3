import { CallError } from './call-error.ts';
import { eventType, frameType, originQuery, requestType } from './protocol.ts';
import type { Frame, Lookup, PageRequest } from './protocol.ts';
import type { PageOptions } from './types.ts';

/** A slow line may need this long for each character of a request, and the relay says nothing until it has them all. */
const uploadMs = 0.05;
/** Lookups for one run, each of which a balancer may send anywhere: at first, after a success, and at least. */
const lookups = { first: 8, proven: 32, fewest: 2 };
/** The share of the silence after which the relay is asked, and the least time that it gets to answer. */
const asking = { share: 0.6, minMs: 200 };

/** The relay, or the way to it, has failed. Another request may succeed. */
export class Lost extends Error {}
class Silent extends Lost {}

/** One request of a call, with its lookups. */
export interface Run {
  readonly url: string;
  readonly request: PageRequest & Lookup;
  readonly signal: AbortSignal;
  /** Shared by the runs of a call: how much longer to wait for a silent relay that no lookup finds. It may be busy behind a buffer. */
  readonly patience: { ms: number };
}

/** The requests of one `connect`, and what they have shown of the way to the relays. */
export class PageLink {
  readonly options: PageOptions;
  #lookups = lookups.first;
  readonly #reconnecting = new Set<object>();

  constructor(options: PageOptions) {
    this.options = options;
  }

  /** Says whether a call has lost its connection. */
  report(call: object, cause?: Error): void {
    const calls = this.#reconnecting;
    const wasReconnecting = calls.size > 0;
    if (cause) calls.add(call);
    else calls.delete(call);
    // What the application throws is not the call's fault.
    if (wasReconnecting !== calls.size > 0) queueMicrotask(() => this.options.onReconnect?.(!!cause, cause));
  }

  /** To ask for a frame confirms all before it. They end if the run has paused and cannot be found again. @throws Lost */
  async *frames(run: Run): AsyncGenerator<Frame> {
    let body: Lookup & Partial<PageRequest> = { ...run.request, roams: this.#lookups === lookups.fewest };
    for (let misses = 0; misses < this.#lookups;) {
      let last: Frame | undefined;
      try {
        for await (last of this.#exchange(run, body)) {
          if (last.miss) continue;
          if (body.ticket) this.#lookups = lookups.proven;
          yield last;
        }
        if (!(last?.ticket ?? last?.miss)) throw new Lost('the response was cut off');
      } catch (thrown) {
        // A lookup may have met another relay that is down.
        if (last || !body.ticket || !(thrown instanceof Lost) || thrown instanceof Silent) throw thrown;
      }
      if (last?.miss === 'gone') return;
      misses = last?.ticket ? 0 : misses + 1;
      if (last?.ticket) body = { run: body.run, ticket: last.ticket };
    }
    this.#lookups = Math.max(lookups.fewest, this.#lookups / 4);
  }

  /** The frames of one HTTP request. @throws Lost */
  async *#exchange(run: Run, sent: Lookup & Partial<PageRequest>): AsyncGenerator<Frame> {
    const body = JSON.stringify(sent);
    const isLookup = !sent.id;
    const wait = <T>(waiting: Promise<T>, moreMs = 0): Promise<T> =>
      isLookup && !sent.ticket ? waiting : this.#unlessSilent(run, waiting, moreMs);
    const response = await wait(this.#post(run, body), body.length * uploadMs);
    const { status } = response;
    const type = response.headers.get('content-type') ?? '';
    const isOld = type.startsWith(frameType);
    // Proxies report a lost relay with 502 or more, and a gateway of 0.3 takes a lookup for a bad request.
    if (status > 501) throw new Lost(`status ${status} from ${redactUrls(run.url)}`);
    if (isLookup && (isOld || status === 400)) yield { miss: 'elsewhere' };
    else if (isOld && (sent.journal !== undefined || sent.token?.startsWith('s3')))
      throw new Lost('the gateway is full, or older than the rserpool 0.4 that this session needs');
    else if ((isOld || type.startsWith(eventType)) && response.body) {
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      for (let rest = '', text; (text = (await wait(reader.read().catch(lose))).value);) {
        const lines = text.split('\n');
        lines[0] = rest + (lines[0] ?? '');
        rest = lines.pop() ?? '';
        for (const line of lines)
          if (/^(data: ?)?\{/.test(line)) yield JSON.parse(line.slice(line.indexOf('{'))) as Frame;
      }
    } else {
      const refusal = (await wait(response.json().catch(() => null))) as Frame | null;
      const { code = `http-${status}`, message = `status ${status} from ${redactUrls(run.url)}` } =
        refusal?.error ?? {};
      yield { error: { code, message, done: sent.tries !== 0 || status > 499 ? undefined : false } };
    }
  }

  /** @throws Lost, and whatever is wrong with the headers, which must not look like a network that is down */
  async #post({ url, signal }: Run, body: string): Promise<Response> {
    const { fetch: send = fetch, headers: given } = this.options;
    const headers = headersOf((typeof given === 'function' ? await given() : given) ?? {});
    headers.set('content-type', requestType);
    signal.throwIfAborted();
    return send(url, { method: 'POST', headers, body, signal }).catch(async (thrown: unknown) => {
      // A browser does not tell a page why it has blocked a response. This request needs no preflight, and its body is no call's.
      const { origin } = globalThis as { origin?: string };
      const isForeign = origin && /^(https?:)?\/\//.test(url) && !url.startsWith(`${origin}/`);
      const asked =
        isForeign &&
        (await fetch(url + originQuery, { method: 'POST', body: '?', signal }).catch(() => null));
      return asked && asked.status === 403 ? asked : lose(thrown);
    });
  }

  /** @throws Silent, or CallError if a lookup is refused */
  #unlessSilent<T>(run: Run, waiting: Promise<T>, moreMs: number): Promise<T> {
    const { silenceTimeoutMs = 5_000 } = this.options;
    const answerMs = Math.max(asking.minMs, silenceTimeoutMs * (1 - asking.share));
    let timer: ReturnType<typeof timerOf> | undefined;
    let giveUp: () => void;
    return new Promise<T>((resolve, reject) => {
      const allow = (ms: number): unknown => {
        clearTimeout(timer);
        return (timer &&= timerOf(giveUp, ms));
      };
      const askForPause = async (): Promise<void> => {
        for (let left = lookups.proven; left-- > 0 && allow(answerMs);) {
          const answer = await lastOf(this.#exchange(run, { run: run.request.run }));
          if (answer?.error) throw new CallError(answer.error.code, answer.error.message);
          if (!answer || answer.miss) continue;
          this.#lookups = lookups.proven;
          allow(Math.max(answerMs, silenceTimeoutMs));
          return;
        }
        if (allow(answerMs + run.patience.ms)) run.patience.ms = 4 * (run.patience.ms + silenceTimeoutMs);
      };
      giveUp = () => reject(new Silent(`${redactUrls(run.url)} is silent`));
      timer = timerOf(() => void askForPause().catch(reject), silenceTimeoutMs * asking.share + moreMs);
      run.signal.addEventListener('abort', giveUp);
      waiting.then(resolve, reject);
    }).finally(() => {
      run.signal.removeEventListener('abort', giveUp);
      clearTimeout(timer);
      timer = undefined;
    });
  }
}

/** @returns undefined if the request fails */
async function lastOf(frames: AsyncIterable<Frame>): Promise<Frame | undefined> {
  let last;
  try {
    for await (last of frames);
  } catch {
    // Another relay may be down.
  }
  return last;
}

/** The platform's own error quotes the invalid value, which is usually a credential. */
function headersOf(given: ConstructorParameters<typeof Headers>[0]): Headers {
  try {
    return new Headers(given);
  } catch {
    throw new TypeError('invalid headers');
  }
}

function lose(cause: unknown): never {
  const message = redactUrls(String(cause));
  throw new Lost(message, message === String(cause) ? { cause } : {});
}

/** Removes the user, password and query of the URLs in a text. */
function redactUrls(text: string): string {
  return text.replace(/\/\/[^\s/]*@/g, '//[redacted]@').replace(/\?\S+/g, '?[redacted]');
}

/** `setTimeout` fires at once beyond 24 days. */
export function timerOf(onTime: () => void, ms: number): ReturnType<typeof setTimeout> {
  return setTimeout(onTime, Math.min(ms, 2e9));
}
