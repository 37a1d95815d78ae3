import type { StartedStep } from './named/named-protocol.ts';

/** Of a longer list, the log has the first and the last steps. */
const maxListedSteps = 20;

export const abandonment = {
  event: 'call abandoned',
  text: 'The call was abandoned. Its started steps may have had effects, and the rest will not run.',
} as const;

/** How the log lists the steps of a call. */
export function stepFields(steps: readonly StartedStep[]): Record<string, unknown> {
  const listed = steps.toSpliced(maxListedSteps / 2, Math.max(0, steps.length - maxListedSteps));
  return {
    steps: listed.map(({ name }) => name).join(', '),
    stepKeys: listed.map(({ key }) => key).join(', '),
    stepCount: steps.length,
  };
}
