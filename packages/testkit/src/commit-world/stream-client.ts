import type { SessionClosed } from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/virtual-network';
import type { Draw } from '../mixed-world/draw.ts';
import { ChainLedger } from './chain-ledger.ts';
import type { Entry } from './chain-ledger.ts';
import { decode, encode } from './chain.ts';
import type { Link } from './chain.ts';
import { sourcePool } from './state-keys.ts';
import { frameCount, jsonBytes, title } from './stream.ts';
import type { Frame, Progress, StreamCounts } from './stream.ts';

interface StreamClientOptions {
  readonly draw: Draw;
  readonly counts: StreamCounts;
  readonly open: (cookie: Uint8Array) => { readonly key: number; readonly state: Uint8Array } | undefined;
  readonly onEnd: () => void;
}

/** Plays a stream, derives its position from each frame, and meanwhile sends requests. It is also the oracle of its session. */
export class StreamClient {
  readonly #user: UserProcess;
  readonly #options: StreamClientOptions;
  readonly #engine: CommitSessionEngine;
  readonly #ledger = new ChainLedger((invariant, what) => this.violation(invariant, what));
  #nextFrame = 0;
  /** Of the last cookie that came with a commit or a checkpoint. */
  #step = 0;
  #key: number | undefined;

  constructor(user: UserProcess, options: StreamClientOptions) {
    this.#user = user;
    this.#options = options;
    const ignore = (): void => undefined;
    this.#engine = new CommitSessionEngine(
      {
        host: user.host,
        poolHandle: poolHandle(sourcePool),
        selector: user.engine,
        connectElement: user.newConnector(),
        connectTimeoutMs: 800,
        maxDeliveryAttempts: Infinity,
        commitTimeoutMs: Infinity,
      },
      {
        onMessage: ({ data }) => this.#onFrame(decode(data) as Frame),
        onCookie: () => this.#onCookie(),
        onFailover: () => {
          if (this.#nextFrame > 0 && this.#nextFrame < frameCount) options.counts.interruptedStreams++;
        },
        onClosed: (event) => this.#onClosed(event),
        onOpen: ignore,
        onResumed: ignore,
        onWritable: ignore,
        onCookieRejected: ignore,
      },
    );
    this.#engine.open();
  }

  violation(invariant: string, what: string): never {
    return this.#user.world.violation(invariant, `a stream of ${this.#user.name}: ${what}`);
  }

  /** Reads the cookie as the next server would. */
  #stored(): { readonly key: number; readonly progress: Progress } {
    const { cookie, parts } = this.#engine.cookie;
    const opened = cookie && this.#options.open(cookie);
    if (opened === undefined || parts === undefined || decode(parts.immutable) !== title)
      this.violation('parts-stay-whole', 'its cookie does not open, or has lost a part');
    const position = decode(parts.public);
    if (position !== this.#nextFrame)
      this.violation(
        'frames-come-once',
        `its cookie is at frame ${String(position)}, not ${this.#nextFrame}`,
      );
    return { key: opened.key, progress: decode(opened.state) as Progress };
  }

  #onCookie(): void {
    const { key, progress } = this.#stored();
    const { counts } = this.#options;
    if (progress.step < this.#step)
      this.violation('checkpoints-never-go-back', `step ${this.#step} became ${progress.step}`);
    if (progress.step > this.#step) {
      counts.checkpoints++;
      counts.replacedCheckpoints += progress.step - this.#step - 1;
    }
    this.#step = progress.step;
    this.#key = key;
  }

  #onFrame(frame: Frame): void {
    const { draw, counts } = this.#options;
    if (frame.number !== this.#nextFrame)
      this.violation('frames-come-once', `expected frame ${this.#nextFrame}, got ${frame.number}`);
    const { key, progress } = this.#stored();
    const [got, wanted] = [JSON.stringify(progress), JSON.stringify(frame.progress)];
    if (got !== wanted) this.violation('checkpoints-keep-their-order', `expected ${wanted}, got ${got}`);
    if (key !== this.#key) counts.resealedParts++;
    this.#key = key;
    this.#engine.cookie.fillIn(jsonBytes(++this.#nextFrame));
    if (this.#nextFrame === frameCount) this.#engine.close();
    else if (draw.chance(0.1)) this.#request();
    else if (draw.chance(0.003)) this.#engine.failover();
  }

  #request(): void {
    const { draw, counts } = this.#options;
    const id = this.#ledger.entries.length + 1;
    const link: Link = { id, kind: draw.oneOf('write', 'read'), batchSize: 1, replyBytes: 0 };
    const entry: Entry = { link, message: encode(link), status: 'requested' };
    this.#ledger.entries.push(entry);
    const withdraw = this.#engine.request({
      message: entry.message,
      onReply: (reply) =>
        this.#ledger.onResolved(entry, reply ?? this.violation('requests-get-own-reply', 'no reply')),
    });
    if (!draw.chance(0.1)) return;
    this.#user.host.setTimer(draw.exponential(20), () => {
      if (entry.status === 'requested') {
        entry.status = 'withdrawn';
        counts.withdrawnInStreams++;
      }
      withdraw();
    });
  }

  #onClosed({ code, undelivered }: SessionClosed): void {
    const { uncommitted } = this.#ledger.checkEnd(this.#stored().progress.chain, undelivered);
    if (code !== 'closed' || uncommitted > 0)
      this.violation('all-is-delivered', `it ended as '${code}' with ${uncommitted} uncommitted messages`);
    this.#options.counts.finishedStreams++;
    this.#options.onEnd();
  }
}
