import { exchange } from './exchange.ts';
import type { Endpoint } from './exchange.ts';
import type { MissFrame, NewSessionFrame, PauseFrame, UpdateFrame } from './frames.ts';
import { searchLookups } from './page-link.ts';
import type { PageLink } from './page-link.ts';
import type { Lookup, PageRequest } from './protocol.ts';
import { redactUrls, RequestFailure } from './request-failure.ts';
import { sleep, startTimer } from './timers.ts';
import type { Timer } from './timers.ts';

/** The share of `silenceTimeoutMs` after which the relay is asked for a pause, and the least time that it gets to answer. */
const silence = { askShare: 0.6, minAnswerMs: 200 };
/** A search waits for up to `maxWaitMs` after each round of lookups. During its first `quickMs`, it may exceed the link's limit. */
const search = { roundLookups: 8, maxWaitMs: 200, quickMs: 1_000 };
/** After more rejected lookups, the paused run has probably expired. */
const maxRejectedLookups = 2;
/** How proxies and firewalls reject a large body. */
const tooLargeStatuses = [403, 413];

export type RunFrame = UpdateFrame | NewSessionFrame;

type RunState =
  /** The request or a lookup has a response that is still open. */
  | { readonly name: 'running' }
  | { readonly name: 'paused'; readonly pause: PauseFrame }
  /** The run cannot be continued. `isInterrupted`: its server did not expect that. `paused`: it may still wait at its relay. */
  | { readonly name: 'left'; readonly isInterrupted: boolean; readonly paused?: Required<Lookup> };

/**
 * One run of a call at one relay: a request, and the lookups that continue it after each pause.
 *
 *     running ⇄ paused → left
 */
export class RemoteRun {
  /** The relay has not made the call, for lack of memory or because it is shutting down. */
  wasRefused = false;
  readonly #link: PageLink;
  readonly #request: PageRequest;
  readonly #closing = new AbortController();
  readonly #endpoint: Endpoint;
  /** The paused run that this one replaces. If the request is too large for a proxy, this continues that run instead. */
  readonly #fallback: Required<Lookup> | undefined;
  /** The relay's name for the run: that of the request, or of the fallback. */
  #name: string;
  #state: RunState = { name: 'running' };
  #rejectedLookups = 0;
  #isRelayDraining = false;
  /** The call has been resent instead of searching for its run. The next run inherits this. */
  #hasMoved = false;
  /** How much longer to wait for a silent relay that no lookup finds. It may be busy behind a buffer. The next run inherits this too. */
  #patienceMs = 0;
  /** How many of the call's runs were given up for silence since a relay last answered. */
  #silentRuns = 0;
  /** False while the call is new, and every lookup has missed. Its server then has no interruption to report. */
  #mayHaveStartedSteps: boolean;

  constructor(link: PageLink, url: string, request: PageRequest, previous: RemoteRun | undefined) {
    // By default no healthy call is resent: that would discard its run, and so run its `catch` blocks.
    const maxResendBytes = link.options.maxResendBytes ?? 0;
    const { input, token = '', journal = '' } = request;
    const resendBytes =
      typeof token === 'string' ? maxResendBytes - input.length - token.length - journal.length : 0;
    if (previous !== undefined) {
      this.#hasMoved = previous.#hasMoved;
      this.#patienceMs = previous.#patienceMs;
      this.#silentRuns = previous.#silentRuns;
      if (previous.#state.name === 'left') this.#fallback = previous.#state.paused;
    }
    this.#mayHaveStartedSteps = journal !== '';
    this.#name = request.run;
    this.#link = link;
    this.#endpoint = { http: link.http, url, signal: this.#closing.signal };
    this.#request = {
      ...request,
      roams: link.isRoaming,
      resendBytes: Math.min(resendBytes, Number.MAX_SAFE_INTEGER),
      moved: this.#hasMoved,
      replaces: previous === undefined ? undefined : previous.#name,
      interrupted: previous !== undefined && previous.#isCallInterrupted,
    };
  }

  get name(): string {
    return this.#name;
  }

  /** The run's last lookup was rejected, for example by a rate limit, and {@link frames} can try it again. */
  get canContinue(): boolean {
    return (
      this.#state.name === 'paused' &&
      this.#rejectedLookups > 0 &&
      this.#rejectedLookups <= maxRejectedLookups
    );
  }

  /** The run was interrupted, and no drain explains that. */
  get isInterrupted(): boolean {
    return this.#isLeftUnexpectedly && !this.#isRelayDraining;
  }

  /** The run has paused or failed, and the call has to go on without it, although its server did not expect that. */
  get #isLeftUnexpectedly(): boolean {
    return this.#state.name === 'paused' || (this.#state.name === 'left' && this.#state.isInterrupted);
  }

  get #isCallInterrupted(): boolean {
    return this.#request.interrupted === true || (this.#isLeftUnexpectedly && this.#mayHaveStartedSteps);
  }

  /** Asking for a frame confirms all frames before it. They end if the call needs a new run. @throws RequestFailure */
  async *frames(): AsyncGenerator<RunFrame> {
    try {
      if (this.#state.name === 'running') yield* this.#start();
      while (this.#state.name === 'paused') yield* this.#confirm(this.#state.pause);
    } catch (thrown) {
      this.#mayHaveStartedSteps = true;
      if (thrown instanceof RequestFailure) thrown.isAnnounced = this.#isRelayDraining;
      const type = thrown instanceof RequestFailure ? thrown.reason.type : undefined;
      if (type === 'silence') this.#silentRuns++;
      if (type === 'rejected' && this.#state.name === 'paused') this.#rejectedLookups++;
      else this.#state = { name: 'left', isInterrupted: type !== 'overloaded' };
      throw thrown;
    }
  }

  close(): void {
    this.#closing.abort();
  }

  async *#start(): AsyncGenerator<RunFrame> {
    try {
      yield* this.#send(this.#request);
    } catch (thrown) {
      if (this.#fallback === undefined || !mayBeTooLarge(thrown)) throw thrown;
      this.#name = this.#fallback.run;
      this.#state = {
        name: 'paused',
        pause: { type: 'pause', ticket: this.#fallback.ticket, resend: undefined },
      };
    }
  }

  /** Continues the paused run until its next pause, or leaves it. */
  async *#confirm(pause: PauseFrame): AsyncGenerator<RunFrame> {
    const lookup = { run: this.#name, ticket: pause.ticket };
    const resend = this.#name === this.#fallback?.run ? undefined : pause.resend;
    let miss: MissFrame['miss'] | undefined = 'elsewhere';
    if (resend === undefined) miss = yield* this.#search(lookup);
    else if (resend !== 'now') miss = yield* this.#send(lookup);
    if (miss === undefined) return;
    const isMove = resend !== undefined && miss === 'elsewhere';
    this.#hasMoved ||= isMove;
    const isExpected =
      resend === undefined ? this.#request.roams === true : resend !== 'after-unexpected-miss';
    this.#state = { name: 'left', isInterrupted: !isExpected, ...(isMove && { paused: lookup }) };
  }

  async *#search(lookup: Lookup): AsyncGenerator<RunFrame, MissFrame['miss'] | undefined> {
    const startMs = performance.now();
    let failure: RequestFailure | undefined;
    for (let lookups = 0; lookups < searchLookups.proven; lookups++) {
      const elapsedMs = performance.now() - startMs;
      // A run that is not found keeps its slot for seconds, which costs more than further quick lookups.
      const mayExceedLimit = !this.#link.isRoaming && elapsedMs < search.quickMs;
      if (lookups >= this.#link.maxLookups && !mayExceedLimit) break;
      // Under round robin, clients that search in lockstep keep reaching each other's relay. Jitter separates them.
      if (lookups > 0 && lookups % search.roundLookups === 0)
        await sleep(Math.random() * Math.min(elapsedMs, search.maxWaitMs), this.#closing.signal);
      let miss: MissFrame['miss'] | undefined = 'elsewhere';
      try {
        miss = yield* this.#send(lookup);
      } catch (thrown) {
        if (this.#state.name !== 'paused' || !mayBeOtherRelay(thrown)) throw thrown;
        failure = thrown;
        this.#mayHaveStartedSteps = true;
      }
      if (miss === 'elsewhere') continue;
      // The run's own relay no longer has the pause, so the failed lookup has probably reached it, and was cut off.
      if (miss !== undefined && failure !== undefined) throw failure;
      return miss;
    }
    if (!this.#isRelayDraining) this.#link.onSearchFailed();
    return 'elsewhere';
  }

  /** Makes one HTTP request, whose response ends with a pause or a miss. @returns the miss */
  async *#send(sent: PageRequest | Lookup): AsyncGenerator<RunFrame, MissFrame['miss'] | undefined> {
    let last: PauseFrame | MissFrame | undefined;
    const startMs = performance.now();
    const response = { hasBegun: false };
    try {
      for await (const frame of exchange(
        this.#endpoint,
        sent,
        this.#unlessSilent,
        () => (response.hasBegun = true),
      )) {
        this.#silentRuns = 0;
        if (frame.type === 'overloaded') {
          this.wasRefused = sent === this.#request;
          throw new RequestFailure(frame.error.message, { type: 'overloaded' });
        }
        if (frame.type !== 'miss' && this.#state.name === 'paused') this.#onFound();
        if (frame.type === 'update' && frame.update.delayed === true) this.#endDelay();
        if (frame.type === 'update' && frame.update.draining === true) this.#isRelayDraining = true;
        if (frame.type === 'pause' || frame.type === 'miss') last = frame;
        else yield frame;
        if (frame.type === 'pause' && typeof this.#request.token === 'object') break; // the response stays open
      }
      if (last === undefined) throw new RequestFailure('the response was cut off', { type: 'network' });
    } catch (thrown) {
      const hasBroken =
        response.hasBegun && thrown instanceof RequestFailure && thrown.reason.type !== 'overloaded';
      if (hasBroken) thrown.brokeAfterMs = performance.now() - startMs;
      throw thrown;
    }
    if (last.type === 'miss') return last.miss;
    yield { type: 'update', update: {} }; // lets the call check that it still owns its session, before it confirms
    this.#state = { name: 'paused', pause: last };
    return undefined;
  }

  #onFound(): void {
    this.#mayHaveStartedSteps = true;
    this.#state = { name: 'running' };
    this.#rejectedLookups = 0;
    this.#link.onRunFound();
  }

  /** Tries in the background to let a delayed step start. If that fails, it starts when the running steps have ended. */
  #endDelay(): void {
    if (this.#link.isRoaming) return;
    const isOpen = (): boolean => !this.#closing.signal.aborted;
    this.#askForPause(this.#link.maxLookups, isOpen).then(
      (isFound) => {
        if (!isFound && isOpen()) this.#link.onSearchFailed();
      },
      () => undefined,
    );
  }

  /** @param beforeLookup returns false to end the search @returns whether a lookup has found the run @throws RequestFailure */
  async #askForPause(maxLookups: number, beforeLookup: () => boolean): Promise<boolean> {
    for (let lookups = 0; lookups < maxLookups && beforeLookup(); lookups++) {
      let isFound = false;
      try {
        for await (const frame of exchange(this.#endpoint, { run: this.#name }))
          isFound = frame.type === 'update';
      } catch (thrown) {
        if (thrown instanceof RequestFailure && thrown.error !== undefined) throw thrown;
      }
      if (!isFound) continue;
      this.#link.onRunFound();
      return true;
    }
    return false;
  }

  /** A proxy that buffers looks like a dead relay. So before giving up, this asks for a pause, which ends the response and flushes it. */
  readonly #unlessSilent = <T>(waiting: Promise<T>, extraMs = 0): Promise<T> => {
    const { url, signal } = this.#endpoint;
    const { silenceTimeoutMs = 5_000 } = this.#link.options;
    const answerMs = Math.max(silence.minAnswerMs, silenceTimeoutMs * (1 - silence.askShare));
    /** Undefined once the wait is over. */
    let timer: Timer | undefined;
    let giveUp: () => void;
    /** @returns false if the wait is over */
    const extendBy = (delayMs: number): boolean => {
      if (timer === undefined) return false;
      clearTimeout(timer);
      timer = startTimer(giveUp, delayMs);
      return true;
    };
    const onSilence = async (): Promise<void> => {
      // A search stops at the first frozen relay. Under round robin, the next run would always go to the relay after that one, which may be
      // frozen too. A second search shifts the rotation: always at the first repeat, and then at random so that no cycle can form.
      if (this.#silentRuns === 1 || (this.#silentRuns > 1 && Math.random() < 0.5))
        this.#askForPause(searchLookups.proven, () => timer !== undefined).catch(() => undefined);
      if (await this.#askForPause(searchLookups.proven, () => extendBy(answerMs)))
        extendBy(Math.max(answerMs, silenceTimeoutMs));
      else if (extendBy(answerMs + this.#patienceMs))
        this.#patienceMs = 4 * (this.#patienceMs + silenceTimeoutMs);
    };
    return new Promise<T>((resolve, reject) => {
      giveUp = () => reject(new RequestFailure(`${redactUrls(url)} is not responding`, { type: 'silence' }));
      timer = startTimer(() => void onSilence().catch(reject), silenceTimeoutMs * silence.askShare + extraMs);
      signal.addEventListener('abort', giveUp);
      waiting.then(resolve, reject);
    }).finally(() => {
      signal.removeEventListener('abort', giveUp);
      clearTimeout(timer);
      timer = undefined;
    });
  };
}

function mayBeTooLarge(thrown: unknown): boolean {
  return (
    thrown instanceof RequestFailure &&
    thrown.reason.type === 'rejected' &&
    tooLargeStatuses.includes(thrown.reason.status)
  );
}

/** Whether a lookup may have failed only because the load balancer chose another relay, which is down. */
function mayBeOtherRelay(thrown: unknown): thrown is RequestFailure {
  if (!(thrown instanceof RequestFailure)) return false;
  return (
    thrown.reason.type === 'network' || (thrown.reason.type === 'bad-gateway' && thrown.retryAfterMs === 0)
  );
}
