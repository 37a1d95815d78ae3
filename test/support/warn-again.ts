import { beforeEach } from 'vitest';
import { warnings } from '../../packages/rpc/src/browser/warn-once.ts';
import { warned } from '../../packages/pool/src/options/warnings.ts';

// The library gives each warning once per process, and test files share processes. Without this, a test of a warning would depend on their order.
beforeEach(() => {
  warnings.clear();
  warned.clear();
});
