import type { SessionClosed } from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import type { SavedSession } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/virtual-network';
import type { Draw } from '../mixed-world/draw.ts';
import { emptyChain, encode } from './chain.ts';
import type { Link } from './chain.ts';
import type { SourceCounts } from './source-counts.ts';
import { nextRowOf } from './source.ts';
import type { Source } from './source.ts';
import { sourcePool } from './state-keys.ts';
import type { CookieContent } from './state-keys.ts';

/** It is not from the source, so it has no position. */
const ping: Link = { id: 0, kind: 'read', batchSize: 0, replyBytes: 0 };

/** What all clients of a world share. */
export interface SourceContext {
  readonly draw: Draw;
  readonly counts: SourceCounts;
  /** The only server without the option `resumable`. */
  readonly notResumable: { readonly name: string; readonly elementId: number };
  read(cookie: Uint8Array): CookieContent | undefined;
  /** Whether no server has this key any more. */
  isRemoved(key: number): boolean;
}

interface SourceClientOptions {
  readonly from?: SavedSession | undefined;
  /** It sends this many of the source's rows, and then idles until `finish`. Default: it does not idle. */
  readonly idleAtRow?: number;
  readonly onEnd?: () => void;
}

/** Sends a source from a token's position to its end. It stores tokens at random times and in callbacks, and checks each. */
export class SourceClient {
  readonly engine: CommitSessionEngine;
  readonly user: UserProcess;
  readonly source: Source;
  readonly #context: SourceContext;
  readonly #options: SourceClientOptions;
  readonly #meanPauseMs: number;
  readonly #saveShare: number;
  readonly #positionOf: (row: number) => number | string;
  #nextRow: number;
  #idleAtRow: number | undefined;
  #isOpen = false;
  #cookieEvents = 0;

  constructor(user: UserProcess, source: Source, context: SourceContext, options: SourceClientOptions) {
    const { draw, counts, notResumable } = context;
    const { from } = options;
    this.user = user;
    this.source = source;
    this.#context = context;
    this.#options = options;
    this.#meanPauseMs = draw.oneOf(2, 20, 60);
    this.#saveShare = draw.oneOf(0.1, 1);
    this.#positionOf = draw.oneOf<(row: number) => number | string>(Number, String);
    this.#nextRow = from === undefined ? 0 : nextRowOf(from);
    this.#idleAtRow = options.idleAtRow;
    const connect = user.newConnector();
    const ignore = (): void => undefined;
    this.engine = new CommitSessionEngine(
      {
        host: user.host,
        poolHandle: poolHandle(sourcePool),
        selector: user.engine,
        connectElement: (remote, handler) => {
          const isNotResumable = user.world.nameOf(remote.addresses[0] ?? '') === notResumable.name;
          if (isNotResumable && from !== undefined && !this.#isOpen) counts.notResumableTried++;
          return connect(remote, handler);
        },
        connectTimeoutMs: 800,
        maxDeliveryAttempts: Infinity,
        commitTimeoutMs: Infinity,
        maxQueuedMessages: draw.oneOf(Infinity, Infinity, 30),
        saved: from,
      },
      {
        onOpen: ({ elementId }) => this.#onOpen(elementId),
        onCookie: () => {
          this.#cookieEvents++;
          this.#maybeSave();
        },
        onFailover: () => this.#maybeSave(),
        onResumed: ({ to }) => {
          if (from !== undefined && to.elementId === notResumable.elementId) counts.movedToNotResumable++;
        },
        onWritable: () => this.#continue(),
        onClosed: (event) => this.#onClosed(event),
        onMessage: ignore,
        onCookieRejected: ignore,
      },
    );
    this.engine.open();
  }

  /** Whether it has reached the row at which it idles, and all its messages are committed. */
  get isIdle(): boolean {
    return this.#isOpen && this.#nextRow === this.#idleAtRow && this.engine.state.messagesQueued === 0;
  }

  /** The key of its cookie; undefined without one. */
  get key(): number | undefined {
    return this.#contentOf(this.engine.saved)?.key;
  }

  /** All that a new key must leave as it is. */
  get stateText(): string {
    const { chain, origin } = this.#contentOf(this.engine.saved) ?? {};
    const storedAtMs = Math.round(this.user.host.nowMs() - (this.engine.state.cookie?.ageMs ?? NaN));
    const label = `${origin?.sessionId}/${origin?.sequence}/${origin?.issuedAtMs}`;
    return JSON.stringify({ chain, label, storedAtMs, cookieEvents: this.#cookieEvents });
  }

  violation(invariant: string, what: string): never {
    return this.user.world.violation(invariant, `${this.source.name} at ${this.user.name}: ${what}`);
  }

  /** Ends the idling. */
  finish(): void {
    this.#idleAtRow = undefined;
    this.#continue();
  }

  #contentOf({ cookie }: SavedSession): CookieContent | undefined {
    if (cookie === undefined) return undefined;
    return this.#context.read(cookie) ?? this.violation('token-fits-position', 'no key opens its cookie');
  }

  #checkedToken(): SavedSession {
    const token = this.engine.saved;
    const got = JSON.stringify(this.#contentOf(token)?.chain ?? emptyChain);
    const wanted = JSON.stringify(this.source.stateAt(token));
    if (got !== wanted)
      this.violation('token-fits-position', `position ${token.position} needs ${wanted}, got ${got}`);
    this.#context.counts.checkedTokens++;
    return token;
  }

  #maybeSave(): void {
    const token = this.#checkedToken();
    if (this.#context.draw.chance(this.#saveShare)) this.source.tokens.push(token);
  }

  #onOpen(elementId: number): void {
    const { from } = this.#options;
    this.#isOpen = true;
    if (from !== undefined) this.#checkResumption(from, elementId);
    this.#maybeSave();
    this.#continue();
  }

  #checkResumption(from: SavedSession, elementId: number): void {
    const context = this.#context;
    const key = this.#contentOf(from)?.key;
    if (key !== undefined && context.isRemoved(key))
      this.violation('resumed-is-never-empty', 'it has opened, although no server can read its state');
    if (elementId === context.notResumable.elementId)
      this.violation('resumes-at-resumable', 'it has opened at a server that is not resumable');
    if (this.engine.position !== from.position)
      this.violation('resumed-is-never-empty', `position ${from.position} became ${this.engine.position}`);
    if (key === undefined) context.counts.resumedWithoutState++;
    else if (from === this.source.tokens.at(-1)) context.counts.resumedFromNewest++;
    else context.counts.resumedFromOlder++;
  }

  #continue(): void {
    const { draw } = this.#context;
    this.user.host.setTimer(draw.exponential(this.#meanPauseMs), () => {
      if (this.#nextRow === this.#idleAtRow) return;
      if (draw.chance(0.1)) this.#maybeSave();
      if (draw.chance(0.003)) this.engine.failover();
      const row = this.source.rows[this.#nextRow];
      if (row === undefined) this.engine.close();
      else if (this.#send(row) === 'sent') this.#continue();
    });
  }

  #send(row: Link): ReturnType<CommitSessionEngine['send']> {
    const { draw } = this.#context;
    if (draw.chance(0.1)) return this.engine.send(encode(ping));
    const index = this.#nextRow++;
    const message = { ...encode(row), position: this.#positionOf(index) };
    if (draw.chance(0.8)) return this.engine.send(message);
    this.engine.request({ message, onReply: () => this.#onResolved(index) });
    return 'sent';
  }

  #onResolved(index: number): void {
    if (nextRowOf(this.#checkedToken()) <= index)
      this.violation('token-fits-position', `request ${index} has resolved, but the token lacks it`);
  }

  #onClosed({ code }: SessionClosed): void {
    if (code === 'aborted' && !this.#isOpen) return; // the world has given up a token that no server accepts
    const rowCount = nextRowOf(this.#checkedToken());
    if (code !== 'closed' || rowCount !== this.source.rows.length)
      this.violation('all-is-delivered', `it ended as '${code}' after ${rowCount} rows`);
    this.#context.counts.finishedSources++;
    this.#options.onEnd?.();
  }
}
