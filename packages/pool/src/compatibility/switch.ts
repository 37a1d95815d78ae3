// The option `compatibility`: where releases give one program different meanings, it chooses a row of each table of rules.
import type { NetworkOptions } from '../network/network.ts';
import type { OrUndefined } from '../options/check-options.ts';
import { compatibilityOf } from '../options/environment.ts';

export type SwitchOptions = OrUndefined<Pick<NetworkOptions, 'compatibility' | 'environment'>>;

/** The rows are frozen, and '0.3' is the default for good: a new meaning gets an option of its own. */
export type RuleTable<Rules> = Readonly<Record<'0.1' | '0.2' | '0.3', Rules>>;

/** @throws RSerPoolError invalid-argument for a wrong variable */
export function rulesOf<Rules>(table: RuleTable<Rules>, options: SwitchOptions): Rules {
  return table[compatibilityOf(options) ?? '0.3'];
}
