// The connections between pages and the instances of a web app.
import type { VirtualProcess } from '../virtual-processes.ts';
import type { Books } from './books.ts';

/**
 * An instance's TCP gives up on a silent peer at last. A page that is alive must not need that, so it happens only for a dead one.
 * Linux takes a quarter of an hour, which is longer than a world.
 */
const deadPeerMs = 60_000;

export interface Instance {
  readonly process: VirtualProcess;
  readonly route: (request: Request) => Promise<Response>;
}

/** One request and its response. It can arrive late, and break off with or without its instance noticing. */
class Exchange {
  readonly response: Promise<Response>;
  readonly #books: Books;
  readonly #page: VirtualProcess;
  readonly #instance: Instance;
  /** The same for all that goes one way, which keeps that in order. */
  readonly #latencyMs: number;
  readonly #arrivalMs: number;
  readonly #closedAtInstance = new AbortController();
  readonly #stopWatching: (() => void)[];
  #atPage:
    | { readonly name: 'waiting'; resolve(response: Response): void; reject(error: unknown): void }
    | { readonly name: 'reading'; readonly body: ReadableStreamDefaultController<Uint8Array> }
    | { readonly name: 'closed' } = { name: 'closed' };

  constructor(books: Books, page: VirtualProcess, instance: Instance, url: string, init: RequestInit) {
    const { draw, world } = books;
    this.#books = books;
    this.#page = page;
    this.#instance = instance;
    this.#latencyMs = draw.between(1, 15);
    this.#arrivalMs = books.nowMs + this.#latencyMs + (books.strikes(0.08) ? draw.small(1, 8_000, 3) : 0);
    this.response = new Promise((resolve, reject) => (this.#atPage = { name: 'waiting', resolve, reject }));
    const { signal } = init;
    const onAbort = (): void => this.#close(signal?.reason);
    signal?.addEventListener('abort', onAbort);
    this.#stopWatching = [
      () => signal?.removeEventListener('abort', onAbort),
      page.onDeath(() => this.#tellInstance()),
      instance.process.onDeath(() => this.#toPage(() => this.#close(new TypeError('connection reset')))),
    ];
    instance.process.setTimer(this.#arrivalMs - books.nowMs, () => {
      this.#serve(new Request(url, { ...init, signal: this.#closedAtInstance.signal })).catch(
        (thrown: unknown) => books.fail(thrown),
      );
    });
    if (books.strikes(0.15)) world.setTimer(draw.small(1, 1_000, 3), () => this.#breakOff());
  }

  async #serve(request: Request): Promise<void> {
    const { status, headers, body } = await this.#instance.route(request);
    this.#toPage(() => {
      const atPage = this.#atPage;
      if (atPage.name !== 'waiting') return;
      const stream = new ReadableStream<Uint8Array>({
        start: (controller) => void (this.#atPage = { name: 'reading', body: controller }),
        cancel: () => this.#close(undefined),
      });
      atPage.resolve(new Response(stream, { status, headers }));
    });
    for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>)
      this.#toPage(() => {
        if (this.#atPage.name !== 'reading') return;
        this.#books.trace?.(`${this.#page.address} receives ${Buffer.from(chunk).toString().trim()}`);
        this.#atPage.body.enqueue(chunk);
      });
    this.#toPage(() => {
      if (this.#atPage.name === 'reading') this.#atPage.body.close();
      this.#end();
    });
  }

  #breakOff(): void {
    const isNoticed = this.#books.draw.chance(0.7);
    this.#toPage(() => {
      if (this.#atPage.name === 'closed') return;
      this.#books.count('broken connections');
      this.#books.trace?.(`a connection of ${this.#page.address} breaks${isNoticed ? '' : ' unnoticed'}`);
      this.#close(new TypeError('connection reset'), isNoticed);
    });
  }

  #close(error: unknown, tellsInstance = true): void {
    const atPage = this.#atPage;
    if (atPage.name === 'closed') return;
    if (atPage.name === 'waiting') atPage.reject(error);
    else atPage.body.error(error);
    this.#end();
    if (tellsInstance) this.#tellInstance();
    else this.#page.onDeath(() => this.#books.world.setTimer(deadPeerMs, () => this.#tellInstance()));
  }

  #end(): void {
    this.#atPage = { name: 'closed' };
    for (const stop of this.#stopWatching) stop();
  }

  #tellInstance(): void {
    const delayMs = Math.max(0, this.#arrivalMs - this.#books.nowMs) + this.#latencyMs;
    this.#instance.process.setTimer(delayMs, () => this.#closedAtInstance.abort());
  }

  #toPage(act: () => void): void {
    this.#page.setTimer(this.#latencyMs, act);
  }
}

/** @param choose is the load balancer */
export function fetchOf(
  books: Books,
  page: VirtualProcess,
  choose: () => Instance,
): (url: string, init: RequestInit) => Promise<Response> {
  return async (url, init) => {
    const instance = choose();
    init.signal?.throwIfAborted();
    books.count('requests');
    books.trace?.(`${page.address} sends ${instance.process.address} ${url} ${init.body as string}`);
    if (!instance.process.isDead) return new Exchange(books, page, instance, url, init).response;
    await page.sleep(1);
    throw new TypeError('connection refused');
  };
}
