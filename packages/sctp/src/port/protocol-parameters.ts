import { SctpError } from '../sctp-error.ts';

/**
 * How data uses the paths. 'off': one at a time. All others use them at once: 'cmt' with independent congestion windows; 'lia' (RFC 6356), 'rp1'
 * and 'rp2' (CMT/RP) with coupled ones, to be fair where paths share a bottleneck.
 */
export const multipathModes = ['off', 'lia', 'cmt', 'rp1', 'rp2'] as const;
export type MultipathMode = (typeof multipathModes)[number];

/** Protocol parameters, with the defaults of RFC 9260 section 16 where it has one. They can be changed for each association. */
export interface ProtocolParameters {
  /** RTO.Initial, 1,000 ms. */
  readonly rtoInitialMs: number;
  /** RTO.Min, 1,000 ms. */
  readonly rtoMinMs: number;
  /** RTO.Max, 60,000 ms. */
  readonly rtoMaxMs: number;
  /** Max.Burst: packets that one event may release into the network at most; 4. */
  readonly maxBurstPackets: number;
  /**
   * 'internet' adapts the sender to long and changing paths, as TCP and QUIC do: the window starts larger and grows faster, a reduction is undone
   * if nothing was lost, and a first timeout may exceed RTO.Max. The peer needs no support for it. Default: 'rfc9260'.
   */
  readonly tuning?: 'rfc9260' | 'internet';
  /** RTO.Alpha, 1/8. */
  readonly rtoAlpha: number;
  /** RTO.Beta, 1/4. */
  readonly rtoBeta: number;
  /** Valid.Cookie.Life, 60,000 ms. */
  readonly cookieLifeMs: number;
  /** Association.Max.Retrans: unanswered transmissions in a row, over all paths, above which the peer is lost; 10. */
  readonly associationMaxRetransmissions: number;
  /**
   * 'count': the peer is lost above Association.Max.Retrans, which comes sooner with each further path. 'time': it is lost only when it has been
   * silent for as long as that takes with one path. Default: 'count'.
   */
  readonly giveUpBy?: 'count' | 'time';
  /** Path.Max.Retrans: unanswered transmissions in a row on one path, above which it is inactive; 5. */
  readonly pathMaxRetransmissions: number;
  /** Max.Init.Retransmits, 8. */
  readonly maxInitRetransmissions: number;
  /** HB.Interval, 30,000 ms, to which RTO and jitter are added; 0 sends none on paths that are confirmed. */
  readonly heartbeatIntervalMs: number;
  /** SACK.Delay, 200 ms; at most 500. */
  readonly sackDelayMs: number;
  /** An association without user messages for this long is shut down. Default: 0, never. */
  readonly autocloseMs: number;
  /** False: small messages wait for an acknowledgement when others are on their way (Nagle, section 6.1). Default: true. */
  readonly noDelay: boolean;
  /** Concurrent multipath transfer of what this side sends; the peer needs no support for it. Default: 'off'. */
  readonly multipath?: MultipathMode;
  /** Data leaves a path after its first timeout, until it answers again (RFC 7829). Default: true, and always with `multipath`. */
  readonly quickFailover?: boolean;
  /**
   * With `quickFailover`, while another path works, that timeout comes this long after the round trip should have ended, also before RTO.Min.
   * Default: 400 ms, twice the usual SACK.Delay; Infinity if `rtoMinMs` is given.
   */
  readonly failoverMarginMs?: number;
  /** With `quickFailover`, while another path works, the HEARTBEATs of a failed path do not back off. Default: true. */
  readonly steadyProbes?: boolean;
  /** The reported state of a path in reserve whose answers need the link of another path. Default: 'unconfirmed'. */
  readonly detourState?: 'unconfirmed' | 'active';
}

export const defaultFailoverMarginMs = 400;

export const defaultProtocolParameters: ProtocolParameters = {
  rtoInitialMs: 1_000,
  rtoMinMs: 1_000,
  rtoMaxMs: 60_000,
  maxBurstPackets: 4,
  rtoAlpha: 1 / 8,
  rtoBeta: 1 / 4,
  cookieLifeMs: 60_000,
  associationMaxRetransmissions: 10,
  pathMaxRetransmissions: 5,
  maxInitRetransmissions: 8,
  heartbeatIntervalMs: 30_000,
  sackDelayMs: 200,
  autocloseMs: 0,
  noDelay: true,
};

/** @throws SctpError invalid-argument */
export function changedParameters(
  parameters: ProtocolParameters,
  changes: Partial<ProtocolParameters> | undefined,
): ProtocolParameters {
  if (changes === undefined) return parameters;
  const { multipath = 'off', giveUpBy = 'count', tuning = 'rfc9260' } = changes;
  if (!['rfc9260', 'internet'].includes(tuning))
    throw new SctpError('invalid-argument', `tuning: expected 'rfc9260' or 'internet', got ${tuning}`);
  if (!['count', 'time'].includes(giveUpBy))
    throw new SctpError('invalid-argument', `giveUpBy: expected 'count' or 'time', got ${giveUpBy}`);
  const margin = changes.rtoMinMs === undefined ? undefined : { failoverMarginMs: Infinity };
  if (multipathModes.includes(multipath)) return { ...margin, ...parameters, ...changes };
  throw new SctpError(
    'invalid-argument',
    `multipath: expected one of ${multipathModes.join(', ')}, got ${multipath}`,
  );
}
