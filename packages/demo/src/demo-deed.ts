import type { Cause } from '@rserpool/live-page/events';
import { rejectionSentence } from '@rserpool/live-page/sentences';
import type { Deed, Verb } from '@rserpool/live-page/view';
import { type Phase, verbsIn, verbsOf } from './demo-component.ts';
import type { DemoState } from './demo-view.ts';

const goals: Readonly<Record<Verb, Phase>> = {
  start: 'works',
  kill: 'off',
  unplug: 'unplugged',
  hang: 'hangs',
  wake: 'works',
  drain: 'leaves',
};

const obstacles: Readonly<Record<Phase, string>> = {
  off: 'is off',
  works: 'works',
  hangs: 'hangs',
  unplugged: 'is unplugged',
  leaves: 'is still ending',
};

/**
 * Does what a visitor or the story asks for. A deed that is done already succeeds, since a page shows the past, and may have several visitors.
 * @returns a sentence if the deed is impossible
 */
export function doDeed(
  { components, record, pool, phase }: DemoState,
  deed: Deed,
  cause?: Cause,
): string | undefined {
  const { verb, who } = deed;
  if (phase !== 'running')
    return phase === 'starting' ? 'The demo is still starting.' : 'The demo is ending.';
  const component = components.find(({ name }) => name === who);
  if (component === undefined) return `There is no ${who}.`;
  if (!verbsIn(pool).includes(verb)) return rejectionSentence(deed, 'does not use SCTP in UDP');
  if (verbsOf(component, pool).includes(verb)) component.act(verb, cause);
  else if (component.phase !== goals[verb]) return rejectionSentence(deed, obstacles[component.phase]);
  record.lastDeed = deed;
  return undefined;
}
