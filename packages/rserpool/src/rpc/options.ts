// The option checks of `rserpool/rpc`. They are those of the released entry points, except that nothing is ignored.
import { droppedOptions } from '../calls/entry-options.ts';
import type { DroppedOption } from '../calls/entry-options.ts';

/** The checks without those of dropped options, and without the named ones. */
export function withoutChecks<All extends object, Name extends keyof All = never>(
  checks: All,
  names: readonly Name[] = [],
): Omit<All, DroppedOption | Name> {
  const isKept = (name: string): boolean =>
    !Object.hasOwn(droppedOptions, name) && !names.includes(name as Name);
  return Object.fromEntries(Object.entries(checks).filter(([name]) => isKept(name))) as Omit<
    All,
    DroppedOption | Name
  >;
}
