// The billing service. Its ledger has an entry for each idempotency key; a real one would be a table with a unique column.
import type { Call } from 'rserpool/rpc';

interface Charge {
  readonly account: string;
  readonly cents: number;
}

const ledger = new Map<string, Charge>();

export const billing = {
  charge(charge: Charge, { key }: Call): void {
    if (!ledger.has(key)) ledger.set(key, charge);
  },

  totalCents(account: string): number {
    return [...ledger.values()].reduce((sum, one) => sum + (one.account === account ? one.cents : 0), 0);
  },
};
