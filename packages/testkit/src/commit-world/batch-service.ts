import type { Association } from '@rserpool/pool-engine';
import { ServedCommitSession } from '@rserpool/pool-engine/internal';
import type { ApplicationMessage } from '@rserpool/pool';
import { Batches, applicationMessage, incomingMessages } from '@rserpool/pool/internal';
import type { ServiceContext } from '@rserpool/virtual-network';
import type { Draw } from '../mixed-world/draw.ts';
import { decode, emptyChain, encode, extended } from './chain.ts';
import type { Chain, Link } from './chain.ts';
import { CommitService, ignoredEvents } from './commit-service.ts';
import type { PromiseClock } from './promise-clock.ts';
import type { SourceCounts } from './source-counts.ts';

const maxWorkMs = 30;
const cutOff = new Error('the client has not closed the session');

interface BatchServiceOptions {
  readonly resumable: boolean;
  readonly clock: PromiseClock;
  readonly draw: Draw;
  readonly counts: SourceCounts;
  readonly violation: (invariant: string, what: string) => never;
}

/** Serves each session with a loop over the library's batches. */
export class BatchService extends CommitService {
  constructor(context: ServiceContext, options: BatchServiceOptions) {
    super(context, (association, onDown) => new BatchServer(association, context, options, onDown));
  }
}

class BatchServer {
  readonly engine: ServedCommitSession;
  readonly #context: ServiceContext;
  readonly #options: BatchServiceOptions;
  readonly #inbox: ReturnType<typeof incomingMessages>;
  readonly #batches: Batches;
  readonly #limits: { readonly maxMessages: number; readonly maxWaitMs: number };
  #chain = emptyChain;
  /** What has ended the messages. */
  #end: 'close' | 'drain' | 'down' | undefined;

  constructor(
    association: Association,
    context: ServiceContext,
    options: BatchServiceOptions,
    onDown: () => void,
  ) {
    this.#context = context;
    this.#options = options;
    const { host, poolHandle, seal, history } = context;
    const { resumable, clock, draw } = options;
    this.#limits = { maxMessages: draw.oneOf(1, 4, 20, 100), maxWaitMs: draw.oneOf(0, 50, 300, 1_000) };
    this.engine = new ServedCommitSession(
      association,
      { host, poolHandle, seal, resumable, ...(!resumable && history !== undefined && { history }) },
      {
        ...ignoredEvents,
        onState: (state) => (this.#chain = decode(state) as Chain),
        onMessage: (message) => {
          this.#inbox.push(applicationMessage(message));
          clock.wake();
        },
        onMessagesEnded: () => this.#endMessages('close'),
        onDown: () => {
          this.#endMessages('down');
          onDown();
        },
      },
    );
    this.#inbox = incomingMessages(this.engine);
    this.#batches = new Batches({
      host,
      reader: () => this.#reader(),
      throwIfCutOff: () => {
        if (this.#end === 'down') throw cutOff;
      },
    });
    clock.watch(this.#serve());
  }

  drain(): void {
    if (this.#end === 'down') return;
    this.engine.beginClose();
    if (this.#end === undefined) this.#endMessages('drain');
  }

  #endMessages(end: 'close' | 'drain' | 'down'): void {
    this.#end = end;
    const error = end === 'close' ? undefined : cutOff;
    if (end !== 'close') this.#inbox.clear(error);
    this.#inbox.end(error);
    this.#options.clock.wake();
  }

  #reader(): AsyncIterator<ApplicationMessage, undefined> {
    const reader = this.#inbox.reader();
    return {
      next: () => reader.next(),
      return: () => {
        this.#options.clock.wake(); // the timer of a batch calls this
        return reader.return();
      },
    };
  }

  async #serve(): Promise<void> {
    const { counts, violation } = this.#options;
    try {
      while (await this.#loop()) counts.leftLoops++;
      if (this.#end === 'drain')
        violation('only-a-close-ends-the-loop', 'the batches ended normally in a drain');
    } catch (error) {
      if (error !== cutOff) throw error;
    }
    if (this.#batches.withheldCount > 0) {
      if (this.#end !== 'down') violation('batches-lose-nothing', `a batch was dropped at a ${this.#end}`);
      counts.droppedBatches++;
    }
    this.engine.close();
  }

  /** @returns whether it has left the loop before the end of the messages */
  async #loop(): Promise<boolean> {
    const { host } = this.#context;
    const { clock, draw } = this.#options;
    for await (const batch of this.#batches.iterable(this.#limits)) {
      this.#check(batch.length);
      await new Promise<void>((resolve) => {
        host.setTimer(draw.between(0, maxWorkMs), () => {
          clock.wake();
          resolve();
        });
      });
      this.#commit(batch.map(({ data }) => decode(data) as Link));
      if (draw.chance(0.05)) return true;
    }
    return false;
  }

  #check(length: number): void {
    const { counts, violation } = this.#options;
    const { maxMessages } = this.#limits;
    if (length === 0 || length > maxMessages)
      violation('batches-keep-their-size', `a batch has ${length} messages, of at most ${maxMessages}`);
    if (this.#end === 'down') violation('no-batch-after-the-end', 'a batch came after its connection ended');
    if (length === maxMessages) counts.fullBatches++;
    else if (this.#end === 'close') counts.batchesByClose++;
    else if (this.#end === 'drain') counts.batchesByDrain++;
    else counts.batchesByTime++;
  }

  #commit(links: readonly Link[]): void {
    this.#chain = links.reduce(extended, this.#chain);
    const hasWrite = links.some(({ kind }) => kind === 'write');
    this.engine.commit(links.length, { state: hasWrite ? encode(this.#chain).data : undefined });
  }
}
