// Without `unwind`, a discarded run is suspended. With it, a page resends its call by default. `rserpool/rpc` does neither.
import { describe } from 'vitest';
import { testInterruptedSteps } from '../browser/interrupted-steps.ts';
import { type CartClass, testClosedTab } from '../calls/server/steps/closed-tab.ts';
import { appOf } from './deprecated-world.ts';

describe.each([
  [1, false],
  [3, true],
])('with %d instances and unwind: %s', (instances, unwind) => {
  testInterruptedSteps(() => appOf(instances, { unwind }));
});

describe.each([
  [1, false],
  [3, false],
  [3, true],
  [Infinity, false],
])('the log of %d instances with unwind: %s', (instances, unwind) => {
  testClosedTab(instances, (options, service) =>
    appOf<CartClass>(instances, { ...options, unwind }, service),
  );
});
