import { defaultMaxDeliveryAttempts, PoisonRule } from '@rserpool/rpc-engine';
import type { LossCounts } from '@rserpool/rpc-engine';
import { exchange } from './exchange.ts';
import type { Endpoint } from './exchange.ts';
import { RequestFailure } from './request-failure.ts';
import { sleep, startTimer } from './timers.ts';

/** A relay counts as lost when this many lookups have reached other relays. */
const searchLookups = 16;
/** A 502 counts when at least this many lookups in a row get an answer. */
const controlLookups = 4;
/** The time for one lookup, and the wait after one without an answer. */
const lookupMs = { limit: 2_000, afterFailure: 200, afterFailures: 2_000 };
/** Serverless platforms end an instance with its request, after 10 s or more. `tolerance` is a share of the time. */
const timeLimit = { minMs: 9_000, tolerance: 0.2 };

const ruleOptions = { maxDeliveryAttempts: defaultMaxDeliveryAttempts, random: () => Math.random() };

/** What a lookup shows. 'own': the relay of the run. 'blocked': something on the way keeps lookups from working, such as a rate limit. */
type Sighting = 'own' | 'other' | 'none' | 'blocked';

/** A request that has failed. */
interface FailedRun {
  readonly failure: RequestFailure;
  /** Its signal ends the call. */
  readonly endpoint: Endpoint;
  readonly run: string;
  /** It is a stream, or has steps. */
  readonly isMeantToLast: boolean;
  /** A lookup for its relay has got no answer. */
  readonly onUnanswered: () => void;
}

/**
 * One count of the relays that a call has lost, and of the servers that they have lost behind them.
 *
 * A response that breaks off may mean that the call has crashed its relay. But a proxy's time limit and a mobile network look the same, so
 * after the first loss, which costs nothing, the page looks for the relay. If that still answers, nothing was lost.
 */
export class RelayLosses {
  #rule = new PoisonRule(ruleOptions);
  #survivor: LossCounts['survivor'];
  /** Up to this time, the count knows how long the call was served. */
  #servedUntilMs = 0;
  /** How long the last broken response has lasted. */
  #lastDurationMs = 0;

  get total(): number {
    return this.#rule.total;
  }

  get hasNoAttemptsLeft(): boolean {
    return this.#rule.isExhausted;
  }

  /** For the next request; undefined until there is a loss. */
  get forRelay(): LossCounts | undefined {
    return this.total === 0 ? undefined : { ...this.#rule.counts, survivor: this.#survivor };
  }

  onAttempt(): void {
    this.#servedUntilMs = performance.now();
  }

  /** A stream or a call with steps has got a sign of life. */
  onServed(): void {
    const nowMs = performance.now();
    this.#rule.onCarried(nowMs - this.#servedUntilMs);
    this.#servedUntilMs = nowMs;
  }

  /** The relay has continued the count. */
  onReported(losses: LossCounts): void {
    this.#survivor = losses.survivor;
    if (losses.total === this.total) return;
    this.#rule = new PoisonRule(ruleOptions, losses);
    this.#servedUntilMs = performance.now();
  }

  /** @returns how long the call has to pause, if the failure was a loss */
  async onFailure(failed: FailedRun): Promise<number | undefined> {
    if (!(await this.#isLoss(failed)) || failed.endpoint.signal.aborted) return undefined;
    return this.#rule.onLoss({});
  }

  async #isLoss(failed: FailedRun): Promise<boolean> {
    const { failure, endpoint, run, isMeantToLast } = failed;
    const { reason, isAnnounced } = failure;
    if (isAnnounced) return false;
    const isBadGateway = reason.type === 'bad-gateway' && reason.status === 502;
    const durationMs = isBadGateway ? reason.durationMs : failure.brokeAfterMs;
    if (durationMs === undefined) return false;
    const isRegular = Math.abs(durationMs - this.#lastDurationMs) <= timeLimit.tolerance * durationMs;
    this.#lastDurationMs = durationMs;
    if (isMeantToLast && isRegular && durationMs >= timeLimit.minMs) return false;
    if (isBadGateway) return answersOtherRequests(endpoint, run);
    return this.total === 0 || hasLostRelay(failed);
  }
}

/** Waits for relays to answer, so neither an outage nor the time offline can add a further loss. */
async function hasLostRelay({ endpoint, run, onUnanswered }: FailedRun): Promise<boolean> {
  let failuresInRow = 0;
  for (let others = 0; others < searchLookups && !endpoint.signal.aborted;) {
    const sighting = await lookUp(endpoint, run);
    if (sighting === 'own' || sighting === 'blocked') return false;
    failuresInRow = sighting === 'none' ? failuresInRow + 1 : 0;
    if (sighting === 'other') others++;
    else onUnanswered();
    // A load balancer may still give turns to the lost relay.
    if (failuresInRow > 2)
      await sleep(Math.min(failuresInRow * lookupMs.afterFailure, lookupMs.afterFailures), endpoint.signal);
  }
  return true;
}

/**
 * A load balancer sends 502 if it reaches no instance, which is no loss. One that buffers responses also does if the instance crashes. Only
 * then do other requests pass. Their number is random, or under round robin the call could meet the same dead instance each time.
 */
async function answersOtherRequests(endpoint: Endpoint, run: string): Promise<boolean> {
  for (let left = controlLookups * (1 + Math.random()); left >= 1; left--)
    if ((await lookUp(endpoint, run)) !== 'other') return false;
  return true;
}

async function lookUp({ signal, ...endpoint }: Endpoint, run: string): Promise<Sighting> {
  const over = new AbortController();
  const end = (): void => over.abort();
  const timer = startTimer(end, lookupMs.limit);
  signal.addEventListener('abort', end);
  let withoutFrame: Sighting = 'none';
  const onRelayResponse = (): void => void (withoutFrame = 'blocked');
  try {
    for await (const frame of exchange(
      { ...endpoint, signal: over.signal },
      { run },
      undefined,
      onRelayResponse,
    ))
      return frame.type === 'miss' && frame.miss === 'elsewhere' ? 'other' : 'own';
    return withoutFrame;
  } catch (thrown) {
    const isUnanswered = thrown instanceof RequestFailure && thrown.error === undefined;
    return isUnanswered || over.signal.aborted ? withoutFrame : 'blocked';
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
  }
}
