// What proxies, agents, the DNS server and the HTTP API do where releases differ.
import { type RuleTable, type SwitchOptions, rulesOf } from '@rserpool/pool/internal';
import { defaultDrainMs } from './engines/balancer.ts';

interface GatewayRules {
  /** The default of `drainMs`. */
  readonly drainMs?: number;
  /** Without the pool's custom policy, each selection asks a registrar. Otherwise the servers take turns. */
  readonly asksForUnknownPolicy: boolean;
  /** Defaults of the HTTP proxy's options. */
  readonly proxy?: {
    readonly bodyTimeoutMs: number;
    readonly repeatsTimeouts: boolean;
    readonly stalledUploadStatus: number;
  };
  /** The default of the DNS server's `largeUdpTo`. */
  readonly largeUdpTo?: readonly string[];
  /**
   * Programs that call a gateway that trusts them all are like clients of the library: `save` gives a token, an `Idempotency-Key`
   * is the same in every session, and every error has its text.
   */
  readonly callsLikeLibrary: boolean;
}

const defaults: GatewayRules = { asksForUnknownPolicy: true, callsLikeLibrary: false };

const table: RuleTable<GatewayRules> = {
  '0.1': defaults,
  '0.2': {
    drainMs: defaultDrainMs,
    asksForUnknownPolicy: false,
    proxy: { bodyTimeoutMs: 0, repeatsTimeouts: false, stalledUploadStatus: 504 },
    largeUdpTo: [],
    callsLikeLibrary: true,
  },
  '0.3': defaults,
};

export function gatewayRulesOf(options: SwitchOptions): GatewayRules {
  return rulesOf(table, options);
}
