import { TransportError } from '@rserpool/pool-engine';
import type { TransportPort, UnreadLimits } from '@rserpool/pool-engine';
import {
  SctpKernelTransport,
  SctpRawTransport,
  SctpUdpTransport,
  TcpTransport,
  TransportSet,
} from '@rserpool/transport';
import type { TransportLimits, TransportLog, TransportTiming } from '@rserpool/transport';
import { parseAddress } from './address.ts';
import type { UdpPort } from './address.ts';
import type { PathOptions } from './path-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { Security } from '../security/security.ts';
import { runsSctpInUdp } from './transport-choice.ts';
import type { SctpKind, TransportChoice } from './transport-choice.ts';

/** Settings that differ between components. */
export interface EndpointOptions {
  /** Shared by all associations with registrars and elements. Default: only each transport's own limits apply. */
  readonly unread?: UnreadLimits;
  /** Accept ASAP without framing over TCP. Default false. */
  readonly acceptBareAsap?: boolean;
  /** Take accepted connections through TLS a few at a time. Default false. */
  readonly queueHandshakes?: boolean;
  /** Limits that differ from the transports' defaults. */
  readonly limits?: Partial<TransportLimits>;
  /** UDP port of this component's SCTP endpoints. Default 'same', so that each process on a machine has its own. */
  readonly udpPort?: UdpPort;
  /** UDP ports of other SCTP endpoints, by `address:port`; the map may grow. Other ports are discovered. */
  readonly peerUdpPorts?: ReadonlyMap<string, number>;
}

export interface TransportsOptions extends EndpointOptions, PathOptions {
  readonly log: TransportLog;
  readonly timing?: Partial<TransportTiming>;
  readonly security: Security;
  readonly namesOf: (address: string) => readonly string[];
  readonly mtuBytes?: number;
  readonly lifelines: boolean | undefined;
}

/** @throws RSerPoolError invalid-argument for options out of range, transport-unavailable */
export async function openTransports(
  choice: TransportChoice,
  options: TransportsOptions,
): Promise<TransportPort> {
  if (choice.name === 'sctp-udp' && !runsSctpInUdp)
    throw new RSerPoolError(
      ErrorCode.transportUnavailable,
      `sctp-udp does not run on Bun, whose UDP sockets do not bind at once: set transport: 'tcp' (--transport tcp)`,
    );
  try {
    const { security } = options;
    const judgesNames = (): boolean => security.rules?.judgesNames === true;
    const tcp = new TcpTransport({
      ...options,
      judgesNames,
      onRefusedHandshake: security.refusedHandshakes.count,
      ...(security.tls && { tls: security.tls }),
    });
    security.on('change', () => security.tls && tcp.renewTls(security.tls));
    if (choice.sctp === undefined) return tcp;
    return new TransportSet([
      ['sctp', await openSctp(choice.sctp, options)],
      ['tcp', tcp],
    ]);
  } catch (cause) {
    options.security.close();
    if (!(cause instanceof TransportError)) throw cause;
    const isUnavailable = cause.code === 'unavailable' || cause.code === 'permission-denied';
    const code = isUnavailable ? ErrorCode.transportUnavailable : ErrorCode.invalidArgument;
    throw new RSerPoolError(code, isUnavailable ? `${choice.sctp}: ${cause.message}` : cause.message, {
      cause,
    });
  }
}

async function openSctp(kind: SctpKind, options: TransportsOptions): Promise<TransportPort> {
  const { peerUdpPorts, ...others } = options;
  switch (kind) {
    case 'sctp-kernel':
      return SctpKernelTransport.open(others);
    case 'sctp-udp':
      return new SctpUdpTransport({
        ...others,
        ...(peerUdpPorts === undefined ? {} : { peerUdpPorts: { known: peerUdpPorts } }),
      });
    case 'sctp-raw':
      return SctpRawTransport.open(others);
  }
}

/**
 * The UDP port that the component's own addresses name.
 * @param addresses grouped by the option that contains them
 * @throws RSerPoolError invalid-argument when they differ: a component has one UDP port, or 'same' for all endpoints
 */
export function udpPortOf(
  addresses: Readonly<Record<string, string | readonly string[] | undefined>>,
): Pick<EndpointOptions, 'udpPort'> {
  const given = Object.entries(addresses).flatMap(([what, texts = []]) =>
    [texts].flat().map((text) => parseAddress(text, what).udpPort),
  );
  const [udpPort, ...others] = new Set(given.filter((port) => port !== undefined));
  if (udpPort === undefined) return {};
  if (others.length === 0) return { udpPort };
  const what = Object.keys(addresses).join(', ');
  const text = `${what}: expected one and the same ?udp=, got ${[udpPort, ...others].join(' and ')}`;
  throw new RSerPoolError(ErrorCode.invalidArgument, text);
}
