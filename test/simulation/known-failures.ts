// The seeds that fail today, each with its cause. A check fails if another seed fails, or if one of these passes or fails in another way.
// When you fix a cause, delete its entry.

export interface KnownFailures {
  /** The kind of world, such as 'overload'. */
  readonly worlds: string;
  readonly cause: string;
  /** For each seed, the first invariant that it breaks. */
  readonly seeds: Readonly<Record<number, string>>;
}

const knownFailures: readonly KnownFailures[] = [
  {
    worlds: 'overload',
    cause: "The event loop's budget and the order of its queue do not fit computing handlers.",
    seeds: { 6: 'goodput-holds', 7: 'other-methods-stay-free', 13: 'other-methods-stay-free' },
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
