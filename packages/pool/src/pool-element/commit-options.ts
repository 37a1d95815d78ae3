import type { StateParts } from '@rserpool/pool-engine';
import { checkedState, isBytes } from '../messages/state-parts.ts';
import { checkOptions } from '../options/check-options.ts';
import type { Checks } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { CommitOptions } from './served-session-types.ts';

const commitChecks: Checks<CommitOptions> = {
  state: (value) => value, // checked with its parts
  reply: (value) => value, // checked when it is copied
};

/** @throws RSerPoolError invalid-argument */
export function checkedCommitOptions(
  options: CommitOptions,
): CommitOptions & { readonly state: Uint8Array | StateParts | undefined } {
  if (isBytes(options))
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      'commit: expected { state, reply } as the second argument, got bytes',
    );
  const { state, reply } = checkOptions('commit', options, commitChecks);
  return { state: state === undefined ? undefined : checkedState(state), reply };
}
