import { NodeHost, nodeHmac } from '@rserpool/sctp';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import { limitedLog } from '../transport-log.ts';
import type { TransportLog } from '../transport-log.ts';
import { OwnSctpTransport } from './own-sctp-transport.ts';
import { pathUseOf } from './path-options.ts';
import type { PathOptions } from './path-options.ts';
import { UdpLinks } from './udp-links.ts';
import type { UdpLinksOptions } from './udp-links.ts';

export interface SctpUdpTransportOptions extends UdpLinksOptions, PathOptions {
  /** Defaults: defaultTransportLimits. */
  readonly limits?: Partial<TransportLimits>;
  /** Defaults: defaultTransportTiming. */
  readonly timing?: Partial<TransportTiming>;
  /** Default: nothing is logged. */
  readonly log?: TransportLog;
}

/** Associations over this project's own SCTP stack (RFC 9260) in UDP (RFC 6951). It needs neither privileges nor a kernel module. */
export class SctpUdpTransport extends OwnSctpTransport {
  /** @throws TransportError invalid-argument for limits or timing out of range */
  constructor(options: SctpUdpTransportOptions = {}) {
    const host = new NodeHost(limitedLog(options.log));
    const { limits, timing } = options;
    super({
      host,
      links: new UdpLinks(host, options),
      limits,
      timing,
      hmac: nodeHmac,
      ...pathUseOf(options),
    });
  }
}
