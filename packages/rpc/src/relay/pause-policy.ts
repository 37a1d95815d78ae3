import type { PageRouting } from '@rserpool/rpc-engine';
import type { PauseTerms } from './frame-writer.ts';
import type { ReadRequest } from './page-request.ts';

/** How long a paused run waits for its page. A plain call counts against `maxConcurrentCalls` meanwhile. */
const limitMs = { stream: 30_000, call: 5_000, unlikely: 1_000 };
/** Firewalls can reject a body of over 8 kB. The page then falls back to the paused run, so that has to wait. */
const maxSafeResendBytes = 7_000;

interface Surroundings {
  readonly requestBytes: number;
  /** Pages have recently found this relay with their first lookup. */
  readonly isSticky: boolean;
}

/**
 * Decides how the page continues a paused run. Searching for this relay costs a request for each instance behind the load balancer.
 * Resending the call costs an upload and a replay, and would restart whatever is running. So a small call is resent if nothing runs.
 */
export class PausePolicy {
  readonly routing: PageRouting;
  readonly #isUnlikelyToBeFound: boolean;
  /** Positive while the call is small enough to be resent. */
  #spareBytes: number;
  /** The approximate size of a resent request. */
  #sizeBytes: number;
  /** The server says that no step or source runs until the page confirms. */
  #isIdle = false;
  #mayHaveRunSteps: boolean;

  constructor({ roams, moved, resendBytes, journal }: ReadRequest, surroundings: Surroundings) {
    this.#spareBytes = resendBytes ?? 0;
    this.#sizeBytes = surroundings.requestBytes;
    this.#isUnlikelyToBeFound = roams === true;
    this.#mayHaveRunSteps = journal !== undefined;
    const isSmall = this.#spareBytes > 0;
    if (roams === true || (moved === true && isSmall)) this.routing = 'roaming';
    else this.routing = isSmall && !surroundings.isSticky ? 'balanced' : 'returning';
  }

  onSegments(segments: readonly string[]): void {
    for (const { length } of segments) {
      this.#spareBytes -= length + 1;
      this.#sizeBytes += length + 1;
    }
  }

  onAwaitsPage(isIdle: boolean): void {
    this.#isIdle = isIdle;
  }

  onConfirmed(): void {
    this.#isIdle = false;
    this.#mayHaveRunSteps = true;
  }

  termsOf(isStream: boolean): PauseTerms {
    const usualMs = isStream ? limitMs.stream : limitMs.call;
    if (!this.#isIdle || this.#spareBytes <= 0)
      return { limitMs: this.#isUnlikelyToBeFound ? limitMs.unlikely : usualMs };
    const waitMs = (ms: number): number => (this.#sizeBytes > maxSafeResendBytes ? limitMs.call : ms);
    // A page whose searches have failed still makes one lookup, to notice if routing has become sticky.
    if (this.routing === 'roaming' && !this.#isUnlikelyToBeFound)
      return { limitMs: waitMs(0), resend: 'now' };
    if (this.routing !== 'returning') return { limitMs: waitMs(limitMs.unlikely), resend: 'after-miss' };
    return { limitMs: usualMs, resend: this.#mayHaveRunSteps ? 'after-unexpected-miss' : 'after-miss' };
  }
}
