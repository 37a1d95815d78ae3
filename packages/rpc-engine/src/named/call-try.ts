// What one try of a call in a named session passes on to the next, which may be at another holder.
import type { LossCounts } from '@rserpool/pool-engine/internal';
import type { CallPosition } from '../client/call-order.ts';
import type { FinishingMode } from './named-protocol.ts';
import type { CallCount } from './session-entry.ts';

/** One try of a call, at one holder. */
export interface CallTry {
  /** The same for all tries. */
  readonly caller: string;
  /** Earlier tries, any of which may have reached the store. */
  readonly tries: number;
  /** So many calls of the session had ended before its first try. Undefined if no other try can have written, or can do so meanwhile. */
  readonly earlierCalls?: CallCount | undefined;
  /** Its first try began no sooner, on the holders' wall clock. */
  readonly sinceMs?: number | undefined;
  /** An earlier try has lost a race, so this one takes its turn before it runs. */
  readonly hasLostRace?: boolean | undefined;
  /** The id of the unfinished call that it continues. It then never starts another. */
  readonly resumes?: string | undefined;
  /** Its caller has seen that call as stopped, and wants it continued all the same. */
  readonly resumesStopped?: boolean | undefined;
  /** It resumes that call because it repeats its method and input, so its caller is the first one. */
  readonly isRepeat?: boolean | undefined;
  /** It resumes that call unasked, and nobody waits for the answer. */
  readonly finishes?: FinishingMode | undefined;
  readonly position?: CallPosition | undefined;
  /** Defined if credit is given ahead of the reader: the items that it is through with. Steps then wait for `NamedCall.confirmRead`. */
  readonly itemsRead?: number | undefined;
  /** The caller of a stream that this one's application is reading, perhaps at another holder. */
  readonly ownStream?: string | undefined;
  /** The servers that its earlier tries have lost. */
  readonly losses?: LossCounts | undefined;
  /** Its caller has stopped it. `leftAt`: it is a stream without steps, and was left at the item after `position`, which has this checksum. */
  readonly stop?: { readonly items: number; readonly leftAt?: string | undefined } | undefined;
}

/** A try has had no effect, because the entry has forgotten calls that may be newer than its first try. */
export interface MissedCalls {
  /** The entry's count. The call is none of those that it still has. Undefined if the caller may not know it, and can keep its own. */
  readonly endedCalls?: CallCount | undefined;
  readonly hasLostRace: boolean;
}
