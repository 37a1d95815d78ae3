import type { TlsTransportOptions } from '@rserpool/transport';
import type { MessageTransport } from '@rserpool/wire';
import type { Scheme } from './address.ts';
import { optionThatNeedsSctp } from './sctp-options.ts';
import type { AddressOptions, SctpOptions } from './sctp-options.ts';
import type { OrUndefined } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { SecurityOptions } from '../security/credential.ts';

/** The values of the option `transport`. */
export const transportNames = ['auto', 'sctp-udp', 'sctp-kernel', 'sctp-raw', 'tcp', 'tls'] as const;
/** A transport, or 'auto' for the default. */
export type TransportName = (typeof transportNames)[number];

/** How SCTP packets reach the network: inside UDP, through the operating system's SCTP, or as raw IP packets. */
export type SctpKind = Extract<TransportName, `sctp-${string}`>;

/** The transports that a component uses. */
export interface TransportChoice {
  /** The transport for addresses that do not name one. */
  readonly name: Exclude<TransportName, 'auto'>;
  /** Why it was chosen, for the log. */
  readonly reason: string;
  /** The kind of SCTP for SCTP endpoints; undefined: SCTP is not used. */
  readonly sctp: SctpKind | undefined;
  /** The kind of TCP for TCP endpoints. */
  readonly tcp: 'tcp' | 'tls';
  /** Whether a registrar serves its addresses over TCP and SCTP alike: neither TLS nor a transport is chosen, and the runtime has SCTP. */
  readonly acceptsBoth: boolean;
}

/** Bun's UDP sockets do not bind at once, which SCTP in UDP needs. */
export const runsSctpInUdp = !('bun' in process.versions);

export interface TransportOptions extends SecurityOptions {
  /**
   * The transport for addresses that do not name one. 'auto' means TLS if `credential`, `tlsFiles` or `tls` is set. Otherwise it means
   * 'tcp', or 'sctp-udp' (SCTP inside UDP) if an option needs SCTP, such as `multipath` or an address with `sctp://`; a registrar then
   * accepts both. The kernel's SCTP and raw sockets are used only if you name them. Default: RSERPOOL_TRANSPORT, or 'auto'.
   */
  readonly transport?: TransportName;
  /**
   * In place of `credential` or `tlsFiles`: `{ client, server }`, the options of Node's `tls.connect` and `tls.createServer` for all
   * outgoing and incoming TCP connections. Unlike those files, these options are never reloaded. With `server.ca`,
   * `server.requestCert` defaults to true. Default: none.
   */
  readonly tls?: TlsTransportOptions;
}

/**
 * Addresses on the wire only say SCTP or TCP, so a component uses one kind of each. With TLS it uses no SCTP unless
 * `transport` names it, because SCTP is not encrypted.
 * @throws RSerPoolError invalid-argument when transport and TLS options contradict each other
 */
export function chooseTransport(
  options: OrUndefined<TransportOptions & SctpOptions> & AddressOptions,
): TransportChoice {
  const { transport = 'auto' } = options;
  if (!transportNames.includes(transport))
    throw wrongTransport(`expected one of ${transportNames.join(', ')}, got '${transport}'`);
  const hasTls = usesTls(options);
  if (transport === 'tcp' && hasTls)
    throw wrongTransport(`expected 'tls' or 'auto' with TLS options, got 'tcp'`);
  if (transport === 'tls' && !hasTls)
    throw wrongTransport(`'tls' needs the option tls, which names the certificates`);
  if (transport === 'auto' && !hasTls) return chooseByNeed(optionThatNeedsSctp(options));
  const reason = transport === 'auto' ? 'TLS options are given' : 'as the option transport says';
  if (transport === 'auto' || transport === 'tls')
    return { name: 'tls', reason, sctp: undefined, tcp: 'tls', acceptsBoth: false };
  const sctp = transport === 'tcp' ? 'sctp-udp' : transport;
  return { name: transport, reason, sctp, tcp: hasTls ? 'tls' : 'tcp', acceptsBoth: false };
}

/** The choice if the options name neither TLS nor a transport. */
function chooseByNeed(sctpOption: string | undefined): TransportChoice {
  const kinds = { sctp: 'sctp-udp', tcp: 'tcp', acceptsBoth: runsSctpInUdp } as const;
  return sctpOption === undefined
    ? { name: 'tcp', reason: 'the default', ...kinds }
    : { name: 'sctp-udp', reason: `the option ${sctpOption} needs SCTP`, ...kinds };
}

function usesTls(options: OrUndefined<TransportOptions>): boolean {
  const given = (['credential', 'tlsFiles', 'tls'] as const).filter((name) => options[name] !== undefined);
  if (given.length > 1)
    throw new RSerPoolError(ErrorCode.invalidArgument, `${given.join(', ')}: expected only one of them`);
  const hasRoles = (options.credential ?? options.access) !== undefined;
  if (hasRoles && given.length === 0)
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      'access: identities need TLS, so expected a credential or TLS options too',
    );
  if (hasRoles && options.transport?.startsWith('sctp') === true)
    throw wrongTransport(
      `expected 'tls' or 'auto' with a credential or an access file, since SCTP has no identities`,
    );
  return given.length > 0;
}

/** The scheme for addresses without one. */
export function defaultScheme({ name }: TransportChoice): Scheme {
  return name === 'tcp' || name === 'tls' ? name : 'sctp';
}

/** The scheme for an address from a message. */
export function schemeOf({ tcp }: TransportChoice, { protocol }: Pick<MessageTransport, 'protocol'>): Scheme {
  return protocol === 'sctp' ? 'sctp' : tcp;
}

/** @returns what the user can do about it; undefined when the scheme can be used */
export function unsupportedReason({ sctp, tcp }: TransportChoice, scheme: Scheme): string | undefined {
  if (scheme === 'sctp')
    return sctp === undefined
      ? `SCTP is not encrypted, but TLS is chosen: set transport to 'sctp-udp' to use both`
      : undefined;
  if (scheme === tcp) return undefined;
  return scheme === 'tls'
    ? "TLS options (tls) are missing; set 'credential', 'tlsFiles' or 'tls'"
    : 'with TLS options, TCP connections use TLS; write the address with tls://';
}

function wrongTransport(text: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.invalidArgument, `transport: ${text}`);
}
