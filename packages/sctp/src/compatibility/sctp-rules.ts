// What the stack does where releases differ. This package imports no other, so it reads the switch itself. The rows are frozen.
import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import { SctpError } from '../sctp-error.ts';

export interface CompatibilityOptions {
  /** '0.2' gives the defaults of that release, and '0.1' changes nothing here. Default: RSERPOOL_COMPATIBILITY. */
  readonly compatibility?: '0.1' | '0.2' | undefined;
  /** False: that variable is not read. */
  readonly environment?: boolean | undefined;
}

export interface SctpRules {
  /** `UdpLink` lets the memory of sent packets be used again. */
  readonly reusesPackets: boolean;
  /** `UdpLink` probes idle peers less often. */
  readonly restsIdlePeers: boolean;
  readonly parameters?: Partial<ProtocolParameters>;
}

const defaults: SctpRules = { reusesPackets: true, restsIdlePeers: true };

const table: Readonly<Record<'0.1' | '0.2' | '0.3', SctpRules>> = {
  '0.1': defaults,
  '0.2': {
    reusesPackets: false,
    restsIdlePeers: false,
    parameters: {
      quickFailover: false,
      failoverMarginMs: Infinity,
      steadyProbes: false,
      detourState: 'active',
    },
  },
  '0.3': defaults,
};

/** @throws SctpError invalid-argument for a wrong option. A wrong variable is ignored, as in the releases that did not read it. */
export function sctpRulesOf({ compatibility, environment = true }: CompatibilityOptions): SctpRules {
  if (![undefined, '0.1', '0.2'].includes(compatibility))
    throw new SctpError('invalid-argument', `compatibility: expected '0.1' or '0.2', got ${compatibility}`);
  const variable = environment ? process.env['RSERPOOL_COMPATIBILITY']?.trim() : undefined;
  return table[compatibility ?? (variable === '0.2' ? variable : '0.3')];
}
