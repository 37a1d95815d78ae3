import { CallClient, closeCalls } from '@rserpool/rpc-engine';
import type { CallSession, HolderParts, NamedSession } from '@rserpool/rpc-engine';
import type { ElementSelector, FailoverCompleted, Timer } from '@rserpool/pool-engine';
import { ErrorCode, PoolUser, RSerPoolError } from '@rserpool/pool';
import type { PoolUserOptions } from '@rserpool/pool';
import { consoleLog, guarded, guardedLog, pick } from '@rserpool/pool/internal';
import type { ElementAttempts, Given } from '@rserpool/pool/internal';
import {
  type AsyncContext,
  clearTimeout,
  onAbort,
  queueMicrotask,
  setImmediate,
  setTimeout,
} from '@rserpool/runtime';
import { NodeHost } from '@rserpool/transport';
import { poolHandle } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import { originOf } from '../calls/call-origin.ts';
import type { ClientHook } from '../calls/hooks.ts';
import { addClient, removeClient } from '../calls/hot-reload.ts';
import { holderPartsOf } from '../named/store.ts';
import type { Store } from '../named/store.ts';

export interface CallingPoolOptions {
  readonly timeoutMs: number;
  readonly silenceTimeoutMs: number;
  readonly maxDeliveryAttempts: number | undefined;
  readonly onFailover: ((event: FailoverCompleted) => void) | undefined;
  readonly user: Given<PoolUserOptions>;
  readonly sharedUser: PoolUser | undefined;
  /** Servers of an object reject the client's sessions, which would all share that object. */
  readonly needsState: boolean;
  readonly hooks: readonly ClientHook[] | undefined;
  readonly store?: Store | undefined;
  /** The async context of the sockets and timers that all calls share. */
  readonly background: AsyncContext;
}

export interface WaitingHooks {
  readonly session: CallSession | NamedSession | undefined;
  onClose(): void;
}

/** Servers that have joined get calls after this time at the latest. */
const defaultStaleCacheMs = 1_000;
const explainAfterMs = 1_500;

/** Runs the engine of a client on a pool user, which starts at the first call. */
export class CallingPool implements ElementSelector {
  readonly name: string;
  readonly timeoutMs: number;
  /** The option `around`, with the outermost hook first. */
  readonly hooks: readonly ClientHook[] | undefined;
  readonly host: NodeHost;
  /** For the timeouts of calls. Unlike the host's, they can be refreshed. A simulated world brings its own. */
  readonly timers = { setTimeout, clearTimeout, setImmediate };
  readonly client: CallClient;
  readonly store: Store | undefined;
  /** Defined with the option `store`. */
  readonly holder: HolderParts | undefined;
  /** The calls that wait for a hook, and that closing their session or this client interrupts. */
  readonly waitingHooks = new Set<WaitingHooks>();
  readonly #background: AsyncContext;
  readonly #newUser: () => PoolUser;
  #user: PoolUser;
  readonly #ownsUser: boolean;
  readonly #mayRest: boolean;
  #starting: Promise<void> | undefined;
  #attempts: ElementAttempts | undefined;
  /** `#attempts` can then still connect to a recommended server, but selects none. */
  #isResting = false;
  #explanation: Timer | undefined;
  #hasExplained = false;
  #closed: Promise<void> | undefined;
  readonly #unsubscribe: (() => void) | undefined;

  constructor(name: string, options: CallingPoolOptions) {
    const { timeoutMs, silenceTimeoutMs, onFailover, user, sharedUser, background } = options;
    const log = guardedLog(user.log ?? consoleLog);
    this.name = name;
    this.timeoutMs = timeoutMs;
    this.hooks = options.hooks;
    this.store = options.store;
    this.#background = background;
    this.host = background.run(() => new NodeHost(log));
    this.#newUser = () => background.run(() => new PoolUser({ defaultStaleCacheMs, ...user, log }));
    this.#user = sharedUser ?? this.#newUser();
    this.#ownsUser = sharedUser === undefined;
    this.#mayRest = this.#ownsUser && originOf(CallingPool).isInDevServer;
    this.client = new CallClient({
      host: this.host,
      poolHandle: poolHandle(name),
      selector: this,
      connectElement: (remote, handler) => {
        if (this.#attempts === undefined)
          throw new RSerPoolError(ErrorCode.internal, 'no server was selected');
        return this.#attempts.connect(remote, handler);
      },
      silenceTimeoutMs,
      maxDeliveryAttempts: options.maxDeliveryAttempts,
      needsState: options.needsState,
      wantsWholeCookies: sharedUser !== undefined,
      onFailover: onFailover && guarded('onFailover', onFailover, log),
      ...pick(user, ['profile']),
    });
    this.holder = options.store && holderPartsOf(this.client, name, options.store);
    this.#unsubscribe = onAbort(user.signal, () => void this.close());
  }

  get ignoresRecommendations(): boolean {
    return this.#attempts?.selector.ignoresRecommendations === true;
  }

  select(...request: Parameters<ElementSelector['select']>): Timer {
    this.#explanation ??= this.host.setTimer(explainAfterMs, () => this.#explain());
    if (this.#attempts !== undefined && !this.#isResting) return this.#attempts.selector.select(...request);
    return this.#onceStarted(() => this.select(...request));
  }

  /** A gateway's first call may be a suspect that a browser has brought from another gateway. */
  listAll(...request: Parameters<Required<ElementSelector>['listAll']>): Timer {
    if (this.#attempts === undefined || this.#isResting)
      return this.#onceStarted(() => this.listAll(...request));
    return this.#attempts.selector.listAll?.(...request) ?? { cancel: () => undefined };
  }

  #onceStarted(ask: () => Timer): Timer {
    let selection: Timer | undefined;
    let isCancelled = false;
    const started = this.#isResting ? this.#wake() : this.#startOnce();
    started.then(
      () => (selection = isCancelled ? undefined : ask()),
      (thrown: unknown) => {
        const { code, message } = RSerPoolError.from(thrown);
        this.#refuse({ code, text: message });
      },
    );
    return {
      cancel: () => {
        isCancelled = true;
        selection?.cancel();
      },
    };
  }

  rankingOf(handle: PoolHandle): ReturnType<Required<ElementSelector>['rankingOf']> {
    return this.#attempts?.selector.rankingOf?.(handle);
  }

  prepare(...request: Parameters<ElementSelector['prepare']>): void {
    this.#attempts?.selector.prepare(...request);
  }

  noteConnection(
    ...connection: Parameters<Required<ElementSelector>['noteConnection']>
  ): (() => void) | undefined {
    return this.#attempts?.selector.noteConnection?.(...connection);
  }

  reportFailure(...report: Parameters<ElementSelector['reportFailure']>): void {
    this.#attempts?.selector.reportFailure(...report);
  }

  /** What the calls of a session wait for. */
  obstacleOf(session: Pick<CallSession, 'obstacle'>): string {
    const { event, text } = (this.#attempts ?? this.#user).obstacle;
    return session.obstacle ?? `${event}: ${text}`;
  }

  /** Gives up its sockets until the next call, unless a server holds a session or a call looks for one. */
  rest(): void {
    const { links, searching } = this.client;
    if (searching.size > 0 || links.open.some(({ sessions }) => sessions.size > 0)) return;
    removeClient(this);
    this.#explanation?.cancel();
    this.#explanation = this.#starting = undefined;
    this.#isResting = true;
    links.closeOpen();
    void this.#user.close();
    this.#user = this.#newUser();
  }

  close(): Promise<void> {
    this.#unsubscribe?.();
    for (const hooks of this.waitingHooks) hooks.onClose();
    removeClient(this);
    this.#explanation?.cancel();
    this.#closed ??= this.#closeAll();
    return this.#closed;
  }

  async #closeAll(): Promise<void> {
    await Promise.all([
      new Promise<void>((resolve) => closeCalls(this.holder?.calls ?? [], resolve)),
      new Promise<void>((resolve) => this.client.close(resolve)),
    ]);
    if (this.#ownsUser) await this.#user.close();
  }

  #startOnce(): Promise<void> {
    this.#starting ??= this.#background.run(() =>
      this.#start().catch((thrown: unknown) => {
        this.#starting = undefined; // the next call tries again
        throw thrown;
      }),
    );
    return this.#starting;
  }

  async #start(): Promise<void> {
    this.#attempts = await this.#user.elementAttempts(this.name, {
      // Not inside the selection that has found it out.
      onDenied: (obstacle) => queueMicrotask(() => this.#refuse(obstacle)),
    });
    if (this.#mayRest && this.#closed === undefined) addClient(this, !this.#isResting);
    this.#isResting = false;
  }

  /** Only a call ends a rest. The engine also looks for a server to renew keys when connections close, and that waits for the next one. */
  async #wake(): Promise<void> {
    await Promise.resolve(); // a session counts as searching once `select` has returned
    const isNeeded = this.client.searching.size > 0 || this.client.links.usable.size > 0;
    return isNeeded ? this.#startOnce() : new Promise(() => undefined);
  }

  #refuse(refusal: { readonly code: string; readonly text: string }): void {
    for (const session of [...this.client.searching]) session.onRefused(refusal);
  }

  /** Once for each time without a server. */
  #explain(): void {
    const links = [...this.client.links.usable.values()];
    const waiting = [...this.client.searching, ...links.flatMap((link) => [...link.sessions.values()])];
    const leftMs = this.client.links.lastReadyAtMs + explainAfterMs - this.host.nowMs();
    this.#explanation = undefined;
    if (links.some(({ isReady }) => isReady)) {
      this.#hasExplained = false;
      this.#attempts?.found();
    } else if (leftMs > 0) this.#explanation = this.host.setTimer(leftMs, () => this.#explain());
    else if (!this.#hasExplained && waiting.some(({ obstacle }) => obstacle === undefined)) {
      const { event, text } = (this.#attempts ?? this.#user).obstacle;
      this.#hasExplained = true;
      this.host.log('warn', event, { text: `${text}; still trying`, for: `pool '${this.name}'` });
    }
  }
}
