import { hasEarlierMeaning } from '@rserpool/run';
import { commandLineOf, isFolder, rulesFor } from './run-options.ts';
import type { RunValues } from './run-settings.ts';

/** Rewrites the options that release 0.1 read in another way. What it did with them is in @rserpool/run. */
export function compatibleValues(values: RunValues): RunValues {
  if (!rulesFor(values).readsEarlierLines || !hasEarlierMeaning(commandLineOf(values, []))) return values;
  const hasRows = !values.pipe && !values.onAll;
  return {
    ...values,
    block: values.block.toUpperCase(), // k was 1,024 too
    colsep: hasRows ? values.colsep : undefined,
    header: hasRows ? values.header : undefined,
    env: values.env.every(isFolder) ? values.env.slice(-1) : values.env, // the last one counted
    joblog: values.joblog?.replace(/^(\+|-$)/, './$1'), // these were names like any other
  };
}
