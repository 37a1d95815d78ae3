import type { Association } from '@rserpool/pool-engine';
import { ServedCommitSession } from '@rserpool/pool-engine/internal';
import type { ServedSessionName, ServiceContext } from './counting-service.ts';
import { connectionName, numbered, requestMessage, textMessage } from './request-message.ts';

/** Executes numbered requests in sessions with commits. It commits each one with its answer, and with its number as the state. */
export class CommittingService {
  readonly #context: ServiceContext;
  readonly #resumable: boolean;
  readonly #sessions = new Set<CommittingSession>();
  #nextNumber = 1;

  constructor(context: ServiceContext, resumable: boolean) {
    this.#context = context;
    this.#resumable = resumable;
  }

  get sessionCount(): number {
    return this.#sessions.size;
  }

  accept(association: Association): ServedCommitSession {
    const options = { number: this.#nextNumber++, resumable: this.#resumable };
    const session: CommittingSession = new CommittingSession(association, this.#context, options, () => {
      this.#sessions.delete(session);
      this.#context.onSessions(this.#sessions.size);
    });
    this.#sessions.add(session);
    this.#context.onSessions(this.#sessions.size);
    return session.engine;
  }

  handOverAll(): void {
    for (const session of this.#sessions) session.handOver();
  }
}

class CommittingSession {
  readonly engine: ServedCommitSession;
  readonly #context: ServiceContext;
  /** The first one is being executed. */
  readonly #waiting: number[] = [];
  #name: ServedSessionName;
  #count = 0;

  constructor(
    association: Association,
    context: ServiceContext,
    { number, resumable }: { readonly number: number; readonly resumable: boolean },
    onDown: () => void,
  ) {
    this.#context = context;
    this.#name = { session: number, lineage: '', via: connectionName(association.remote) };
    const { host, poolHandle, elementId = 0, seal, emit } = context;
    const ignore = (): void => undefined;
    this.engine = new ServedCommitSession(
      association,
      { host, poolHandle, elementId, seal, resumable },
      {
        onState: (state) => {
          this.#count = this.#read(state);
          emit({ type: 'state-restored', count: this.#count, ...this.#name });
        },
        onStateRefused: (reason) => emit({ type: 'state-refused', reason, ...this.#name }),
        onMessage: ({ data }) => {
          if (this.#waiting.push(this.#read(data)) === 1) this.#next();
        },
        onDown: (reason) => {
          emit({ type: 'session-down', reason, ...this.#name });
          onDown();
        },
        onNewSession: ignore,
        onMessagesEnded: ignore,
        onCloseAcknowledged: ignore,
        onSealFailed: ignore,
        onWritable: ignore,
      },
    );
    const isAccepted = context.accepts();
    if (!isAccepted) this.engine.reject();
    emit({ type: isAccepted ? 'session-accepted' : 'session-rejected', ...this.#name });
  }

  /** The user sends its uncommitted requests to the next element. */
  handOver(): void {
    if (this.engine.hasEnded) return;
    this.engine.close();
    this.#context.emit({ type: 'session-handed-over', ...this.#name });
  }

  /** @returns the number of a request or a state */
  #read(data: Uint8Array): number {
    const { number, lineage } = numbered(data);
    this.#name = { ...this.#name, lineage };
    return number;
  }

  #next(): void {
    const [request] = this.#waiting;
    if (request === undefined) return;
    const { host, random, serviceTimeMs } = this.#context;
    host.setTimer(random.nextBetween(serviceTimeMs.min, serviceTimeMs.max), () => {
      if (this.engine.hasEnded) return;
      this.#execute(request);
      this.#waiting.shift();
      this.#next();
    });
  }

  /** With commits, no request is repeated or missing, so this only reports if one is. */
  #execute(request: number): void {
    const { emit } = this.#context;
    const count = this.#count;
    if (request > count + 1) emit({ type: 'request-gap', request, count, ...this.#name });
    else emit({ type: request > count ? 'request-executed' : 'request-repeated', request, ...this.#name });
    this.#count = request;
    const state = requestMessage(request, this.#name.lineage).data;
    this.engine.commit(1, { state, reply: textMessage(`answer ${request}`) });
  }
}
