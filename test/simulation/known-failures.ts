// The seeds that fail today, each with its cause. A check fails if another seed fails, or if one of these passes or fails in another way.
// When you fix a cause, delete its entry.

export interface KnownFailures {
  /** The kind of world, such as 'overload'. */
  readonly worlds: string;
  readonly cause: string;
  /** For each seed, the first invariant that it breaks. */
  readonly seeds: Readonly<Record<number, string>>;
}

const goodput = 'goodput-holds';
const recovery = 'pool-recovers';
const otherMethods = 'other-methods-stay-free';
const sharedPause =
  'The pauses do not separate one innocent call or subscription from the poison, so it shares all five losses.';

const knownFailures: readonly KnownFailures[] = [
  {
    worlds: 'overload',
    cause:
      'Computing handlers fill the event loop, whose budget and order then delay or reject the wrong calls.',
    seeds: { 6: goodput, 7: otherMethods, 13: otherMethods, 32: otherMethods, 44: otherMethods, 48: goodput },
  },
  {
    worlds: 'overload',
    cause: 'Work that waits in no queue joins the shared concurrency limit, mostly on a young server.',
    seeds: { 4: otherMethods, 27: otherMethods, 36: goodput, 38: goodput, 46: otherMethods, 49: goodput },
  },
  {
    worlds: 'overload',
    cause:
      "The limit lifts or drifts in a long overload: a method has few samples, a signal's timeout, or steps.",
    seeds: { 20: goodput, 28: goodput, 35: goodput, 37: goodput, 41: goodput, 43: goodput },
  },
  {
    worlds: 'overload',
    cause: 'A backlog is left when the overload ends.',
    seeds: { 9: recovery, 17: recovery },
  },
  {
    worlds: 'overload',
    cause: 'The limit swings between too high and too low during a short overload.',
    seeds: { 47: goodput },
  },
  {
    worlds: 'commits',
    cause:
      "A client's outage ends less than 3 s after it is noticed, so it counts as a loss of a job that has no new checkpoint. Four crashes do the rest.",
    seeds: { 11: 'advancing-jobs-finish', 442: 'advancing-jobs-finish' },
  },
  {
    worlds: 'steps',
    cause:
      'A stream is stopped during a group, and ends at a source in another branch. The library fixes the stop point when the Stop arrives; the oracle expects it at the last step of the group.',
    seeds: { 1472: 'same-as-a-local-run', 1778: 'same-as-a-local-run' },
  },
  {
    worlds: 'poison call that records a step at each server',
    cause: sharedPause,
    seeds: { 4: 'innocent work fails: subscription gave-up' },
  },
  {
    worlds: 'poison subscription that yields at each server',
    cause: sharedPause,
    seeds: { 11: 'innocent work fails: gave-up' },
  },
];

export type Verdict =
  | { readonly name: 'passed' }
  | { readonly name: 'known-failure'; readonly cause: string }
  | { readonly name: 'new-failure' }
  | { readonly name: 'fixed'; readonly advice: string };

/**
 * Compares the result of a seed with the list.
 * @param brokenInvariant the first one that the seed has broken; undefined if it has passed
 */
export function verdictOf(
  worlds: string,
  seed: number,
  brokenInvariant: string | undefined,
  list = knownFailures,
): Verdict {
  const known = list.find((entry) => entry.worlds === worlds && seed in entry.seeds);
  if (brokenInvariant === undefined)
    return known === undefined
      ? { name: 'passed' }
      : {
          name: 'fixed',
          advice: `Seed ${seed} passes now. Delete it from test/simulation/known-failures.ts.`,
        };
  return known?.seeds[seed] === brokenInvariant
    ? { name: 'known-failure', cause: known.cause }
    : { name: 'new-failure' };
}
