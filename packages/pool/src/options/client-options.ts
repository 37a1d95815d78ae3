import { defaultTransportTiming } from '@rserpool/transport';
import { isPlainName } from '@rserpool/wire';
import type { AnnounceOptions } from '../network/announcements.ts';
import {
  abortSignal,
  addressList,
  anObject,
  callback,
  check,
  flag,
  integer,
  listOf,
  milliseconds,
  numbersLike,
  oneOf,
  optionSet,
  pick,
  text,
} from './check-options.ts';
import type { Check, Checks, OrUndefined } from './check-options.ts';
import type { Network, NetworkOptions } from '../network/network.ts';
import type { TlsFiles } from '../security/tls-files.ts';
import { pathChecks } from '../network/path-options.ts';
import { transportNames } from '../network/transport-choice.ts';
import type { Place, RegistrarHuntOptions } from '@rserpool/pool-engine';

/** Options shared by pool elements and pool users: how to find a registrar. */
export interface ClientOptions
  extends
    NetworkOptions,
    Pick<
      RegistrarHuntOptions,
      'huntTimeoutMs' | 'retryDelayMs' | 'maxRetryDelayMs' | 'lossJitterMs' | 'nearestRegistrar'
    > {
  /**
   * The addresses of registrars, as their option `asap` gives them; one working registrar is enough. `host:port` uses the option
   * `transport`, while `tcp://host:port` and `sctp://10.0.0.1,10.1.0.1:3863` name their own. Host names are looked up again whenever a
   * registrar is needed, and each of their addresses is tried. Default: RSERPOOL_REGISTRAR, or 127.0.0.1; the port is 3863, or 3864 with
   * TLS.
   */
  readonly registrars?: readonly string[];
  /**
   * Also finds registrars that announce themselves by multicast; `{}` uses the standard groups. A server then listens on all interfaces,
   * so it needs `credential` or `insecure`.
   * Default: off, unless RSERPOOL_ANNOUNCE is `true`.
   */
  readonly announce?: AnnounceOptions;
  /** For a server: gives up waiting for the first registration. For a client: closes the client. Default: none. */
  readonly signal?: AbortSignal;
}

/** @throws RSerPoolError invalid-argument */
export function registrarPlaces({ registrars = ['127.0.0.1'] }: ClientOptions, network: Network): Place[] {
  return registrars.map((text) => network.place(text, 'registrars', 'asap'));
}

/** A setting that protects something. White space is what a template leaves of a lost value. */
const guard = check('a text that is not empty', (value) => typeof value === 'string' && value.trim() !== '');

/** Checks for the options that every component has. */
export const networkChecks: Checks<NetworkOptions> = {
  log: callback,
  profile: oneOf(['rfc', 'rsplib']),
  timing: numbersLike(defaultTransportTiming),
  transport: oneOf(transportNames),
  tls: anObject,
  tlsFiles: optionSet<TlsFiles>({
    certificate: guard,
    key: guard,
    ca: guard,
    clientCertificates: flag,
    serverName: guard,
    pskFile: guard,
    pskIdentity: guard,
  }),
  credential: guard,
  access: guard,
  scope: check(
    'a name of 1 to 63 letters, digits and . _ / -',
    (value) => typeof value === 'string' && isPlainName(value),
  ),
  insecure: flag,
  environment: flag,
  ...pathChecks,
  lifelines: flag,
  mtuBytes: integer(1_280, 65_535),
};

/** Those of a component's options with which another one reaches the same peers. */
export function networkOptionsOf<Options extends OrUndefined<NetworkOptions>>(
  options: Options,
): Partial<Pick<Options, keyof NetworkOptions>> {
  return pick(options, Object.keys(networkChecks) as (keyof NetworkOptions)[]);
}

const announceOptions = optionSet<AnnounceOptions>({
  asapGroup: text,
  enrpGroup: text,
  interfaces: listOf('names or addresses of interfaces', text),
  ttl: integer(0, 255),
});

/** `true` stands for the defaults, and `false` for no announces. */
export const announce: Check = (value, what) =>
  value === false ? undefined : announceOptions(value === true ? {} : value, what);

/** Checks for the options that pool elements and pool users share. */
export const clientChecks: Checks<ClientOptions> = {
  ...networkChecks,
  huntTimeoutMs: milliseconds,
  retryDelayMs: milliseconds,
  maxRetryDelayMs: milliseconds,
  lossJitterMs: milliseconds,
  nearestRegistrar: flag,
  registrars: addressList,
  announce,
  signal: abortSignal,
};
