// What dispatchers and the agents of servers do where releases differ.
import { rulesOf } from '@rserpool/pool/internal';
import type { RuleTable, SwitchOptions } from '@rserpool/pool/internal';
import type { DispatcherOptions } from '../sessions/protocol.ts';

interface SaraRules {
  /** A dispatcher exits with 1 if no partner has taken its sessions. */
  readonly failsWithoutSuccessor: boolean;
  /** `sara node` also waits for registrations, and exits with 1 if some remain. */
  readonly drainsRegistrations: boolean;
  /** Defaults for the options of a dispatcher. */
  readonly options?: Partial<DispatcherOptions>;
}

const defaults: SaraRules = { failsWithoutSuccessor: true, drainsRegistrations: true };

const table: RuleTable<SaraRules> = {
  '0.1': defaults,
  '0.2': {
    failsWithoutSuccessor: false,
    drainsRegistrations: false,
    options: { mediaLatching: 'signalled', reportsLostFlows: false, reconnectsBehindNat: true },
  },
  '0.3': defaults,
};

export function saraRulesOf(options: SwitchOptions = {}): SaraRules {
  return rulesOf(table, options);
}
