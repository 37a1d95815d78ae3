import type { Association, StateParts } from '@rserpool/pool-engine';
import { ServedCommitSession } from '@rserpool/pool-engine/internal';
import type { ServiceContext } from '@rserpool/virtual-network';
import { decode, emptyChain, extended } from './chain.ts';
import type { Link } from './chain.ts';
import { CommitService, ignoredEvents } from './commit-service.ts';
import { frameCount, jsonBytes, title } from './stream.ts';
import type { Progress } from './stream.ts';

const maxPauseMs = 30;
/** Three such states exceed the transports' send buffers. */
const largeStateBytes = 30_000;

export class StreamService extends CommitService {
  constructor(context: ServiceContext) {
    super(context, (association, onDown) => new StreamServer(association, context, onDown));
  }
}

/** Sends frames without being asked. Between them it commits messages and saves checkpoints. */
class StreamServer {
  readonly engine: ServedCommitSession;
  readonly #context: ServiceContext;
  readonly #unread: Link[] = [];
  #progress: Progress = { chain: emptyChain, step: 0 };
  #immutable = jsonBytes(title);
  #nextFrame = 0;

  constructor(association: Association, context: ServiceContext, onDown: () => void) {
    this.#context = context;
    const { host, poolHandle, seal, history } = context;
    this.engine = new ServedCommitSession(
      association,
      { host, poolHandle, seal, ...(history !== undefined && { history }) },
      {
        ...ignoredEvents,
        onNewSession: () => {
          this.#checkpoint();
          this.#workLater();
        },
        onState: (_state, _origin, _change, parts) => {
          if (parts !== undefined) this.#restore(parts);
          this.#workLater();
        },
        onMessage: ({ data }) => this.#unread.push(decode(data) as Link),
        onDown,
      },
    );
  }

  drain(): void {
    this.engine.beginClose();
    this.#context.host.setTimer(2 * maxPauseMs, () => this.engine.close());
  }

  #restore(parts: StateParts): void {
    this.#progress = decode(parts.private) as Progress;
    this.#immutable = parts.immutable;
    this.#nextFrame = decode(parts.public) as number;
  }

  #parts(minBytes = 0): StateParts {
    const secret = jsonBytes(this.#progress, minBytes);
    return { private: secret, immutable: this.#immutable, public: jsonBytes(this.#nextFrame) };
  }

  #workLater(): void {
    const { host, random } = this.#context;
    host.setTimer(random.nextBetween(0, maxPauseMs), () => {
      if (this.engine.hasEnded) return;
      const link = this.#unread.shift();
      if (link !== undefined) this.#commit(link);
      if (this.#nextFrame < frameCount && !this.engine.isCongested) this.#play(random.nextBetween(0, 1));
      this.#workLater();
    });
  }

  #play(chance: number): void {
    if (chance < 0.1) this.#checkpoint();
    if (chance < 0.003) for (let count = 0; count < 8; count++) this.#checkpoint(largeStateBytes);
    const data = jsonBytes({ number: this.#nextFrame++, progress: this.#progress });
    this.engine.send({ payloadProtocolId: 0, streamId: 0, data });
  }

  #checkpoint(minBytes = 0): void {
    this.#progress = { ...this.#progress, step: this.#progress.step + 1 };
    this.engine.checkpoint(this.#parts(minBytes));
  }

  #commit(link: Link): void {
    this.#progress = { ...this.#progress, chain: extended(this.#progress.chain, link) };
    this.engine.commit(1, { state: link.kind === 'write' ? this.#parts() : undefined });
  }
}
