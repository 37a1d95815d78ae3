import type { Association } from '@rserpool/pool-engine';
import { ServedCommitSession } from '@rserpool/pool-engine/internal';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';
import { decode, emptyChain, encode, extended, noteProtocolId } from './chain.ts';
import type { Chain, CommitCounts, Job, Link } from './chain.ts';
import { CommitService, ignoredEvents } from './commit-service.ts';

const maxWorkMs = 30;
/** With this many unread messages, a server stops receiving. */
const maxUnread = 30;
/** Above the transports' send buffers. */
const largeResultBytes = 70_000;

export function chainService(context: ServiceContext, counts: CommitCounts): ElementService {
  return new CommitService(
    context,
    (association, onDown) => new ChainServer(association, context, counts, onDown),
  );
}

/** Acts like a loop that commits full batches, and the rest after its end. It has no timer for batches, and skips no duplicate. */
class ChainServer {
  readonly engine: ServedCommitSession;
  readonly #context: ServiceContext;
  readonly #counts: CommitCounts;
  #unread: (Link | 'end')[] = [];
  #batch: Link[] = [];
  #chain = emptyChain;
  #isWorking = false;
  /** The ids of the messages that have arrived, in order. */
  readonly #arrivedIds: number[] = [];

  constructor(association: Association, context: ServiceContext, counts: CommitCounts, onDown: () => void) {
    this.#context = context;
    this.#counts = counts;
    const { host, poolHandle, seal } = context;
    this.engine = new ServedCommitSession(
      association,
      { host, poolHandle, seal },
      {
        ...ignoredEvents,
        onState: (state) => {
          this.#chain = decode(state) as Chain;
          this.#work();
        },
        onMessage: ({ data }) => {
          const link = decode(data) as Link;
          this.#arrivedIds.push(link.id);
          this.#push(link);
        },
        // The others are like servers of 1.0.0.
        ...(context.random.nextBetween(0, 1) < 0.8 && { onWithdrawal: (number) => this.#withdraw(number) }),
        onMessagesEnded: () => this.#push('end'),
        onWritable: () => this.#work(),
        onDown,
      },
    );
  }

  drain(): void {
    this.#counts.drainedSessions++;
    this.engine.beginClose();
    this.#unread = [];
    this.#push('end');
  }

  #withdraw(messageNumber: number): boolean {
    const id = this.#arrivedIds[messageNumber - 1];
    const index = this.#unread.findIndex((item) => item !== 'end' && item.id === id);
    if (index < 0) return false;
    this.#unread.splice(index, 1);
    this.#counts.droppedRequests++;
    return true;
  }

  /** Undefined if there is nothing left to do for it, or the session is moving. */
  get #job(): Job | undefined {
    const { job } = this.#chain;
    const isDue = job !== undefined && (job.resultsLeft > 0 || job.isLast);
    return isDue && this.engine.localEnd === undefined ? job : undefined;
  }

  #push(item: Link | 'end'): void {
    if (this.#unread.push(item) === maxUnread) this.engine.pause();
    this.#work();
  }

  #work(): void {
    if (this.#isWorking || this.engine.isCongested || this.engine.hasEnded) return;
    const item = this.#job === undefined ? this.#unread.shift() : 'job';
    if (item === undefined) {
      this.engine.resume();
      return;
    }
    const { host, random } = this.#context;
    this.#isWorking = true;
    host.setTimer(random.nextBetween(0, maxWorkMs), () => {
      this.#isWorking = false;
      if (item === 'job') this.#continueJob();
      else if (item === 'end') this.#finish();
      else if (item.kind === 'poison') this.engine.fail();
      else if (item.kind === 'fatal') this.#failForGood(item);
      else this.#process(item);
      this.#work();
    });
  }

  #continueJob(): void {
    const job = this.#job;
    if (job === undefined) return;
    if (job.resultsLeft === 0) return this.engine.complete();
    const { lastId: id, hash } = this.#chain;
    const resultsLeft = job.resultsLeft - 1;
    this.#chain = { ...this.#chain, job: { ...job, resultsLeft } };
    this.#counts.results++;
    const result = encode({ id, hash, resultsLeft }, resultsLeft === 3 ? largeResultBytes : 0);
    this.engine.checkpoint(encode(this.#chain).data, result);
  }

  #process(link: Link): void {
    this.#counts.processed++;
    this.#chain = extended(this.#chain, link);
    if (link.id % 16 === 0) this.engine.send({ ...encode(link), payloadProtocolId: noteProtocolId });
    if (this.#batch.push(link) >= link.batchSize || link.replyBytes > 0 || link.job !== undefined)
      this.#commit(link);
  }

  #failForGood({ id }: Link): void {
    const last = this.#batch.at(-1);
    if (last !== undefined) this.#commit(last);
    this.engine.failForGood({ code: 'fatal', message: String(id) });
  }

  #finish(): void {
    const last = this.#batch.at(-1);
    if (last !== undefined) {
      this.#counts.lastBatches++;
      this.#commit(last);
    }
    if (this.engine.localEnd === 'closed') this.engine.close();
  }

  #commit({ id, replyBytes }: Link): void {
    this.engine.commit(this.#batch.length, {
      state: this.#batch.some(({ kind }) => kind === 'write') ? encode(this.#chain).data : undefined,
      reply: replyBytes > 0 ? encode({ id, hash: this.#chain.hash }, replyBytes) : undefined,
    });
    this.#batch = [];
  }
}
