import type { RuleTable } from '@rserpool/pool/internal';

/** The defaults of `sim` where releases differ. */
export const simRules: RuleTable<{ readonly stallTimeoutMs: number }> = {
  '0.1': { stallTimeoutMs: 30_000 },
  '0.2': { stallTimeoutMs: Infinity },
  '0.3': { stallTimeoutMs: 30_000 },
};
