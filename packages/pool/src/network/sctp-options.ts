// The options that make sense only with SCTP. They select it, unless TLS or another transport is chosen.
import { parseAddress } from './address.ts';
import type { PathOptions } from './path-options.ts';
import type { OrUndefined } from '../options/check-options.ts';

/** Options of our own SCTP. */
export interface SctpOptions extends PathOptions {
  /**
   * The largest IP packet to send with `sctp-udp` and `sctp-raw`, from 1,280 to 65,535 bytes. TCP and the kernel's SCTP find the size
   * themselves. Setting it selects SCTP. Default: 1,280, which fits through tunnels, and more where path MTU discovery allows it.
   */
  readonly mtuBytes?: number;
  /**
   * With `sctp-udp`: whether to open a TCP port by which peers notice this process's death. Setting it selects SCTP. Default:
   * RSERPOOL_LIFELINES, or true.
   */
  readonly lifelines?: boolean;
}

type Addresses<Names extends readonly string[]> = Readonly<
  Partial<Record<Names[number], string | readonly string[] | undefined>>
>;

const addressOptions = ['registrars', 'listen', 'asapListen', 'asap', 'enrp', 'peers'] as const;
const advertisedOptions = ['users', 'registrars', 'asap', 'enrp'] as const;

/** The addresses among the options of registrars, servers and clients. */
export interface AddressOptions extends Addresses<typeof addressOptions> {
  readonly advertise?: Addresses<typeof advertisedOptions> | undefined;
}

/** The given options that change how our own SCTP sends, and that other transports cannot follow. */
export function sendingOptionsIn({
  multipath,
  backupNetworks,
  mtuBytes,
}: OrUndefined<SctpOptions>): string[] {
  const isGiven = {
    multipath: multipath !== undefined && multipath !== false && multipath !== 'off',
    backupNetworks: backupNetworks !== undefined && backupNetworks.length > 0,
    mtuBytes: mtuBytes !== undefined,
  };
  return Object.entries(isGiven).flatMap(([name, given]) => (given ? name : []));
}

/**
 * The name of the first option that needs SCTP, if there is one.
 * @throws RSerPoolError invalid-argument for a malformed address
 */
export function optionThatNeedsSctp(options: OrUndefined<SctpOptions> & AddressOptions): string | undefined {
  const [sending] = sendingOptionsIn(options);
  if (sending !== undefined) return sending;
  if (options.lifelines !== undefined) return 'lifelines';
  const addresses = [
    ...addressOptions.map((name) => [name, options[name]] as const),
    ...advertisedOptions.map((name) => [`advertise.${name}`, options.advertise?.[name]] as const),
  ];
  return addresses.find(([name, texts = []]) =>
    [texts].flat().some((text) => isSctpAddress(text, name)),
  )?.[0];
}

/** Whether an address names SCTP, or has a form that only SCTP has: several hosts, or a UDP port. */
export function isSctpAddress(text: string, what: string): boolean {
  const { scheme, hosts, udpPort } = parseAddress(text, what);
  return scheme === undefined ? hosts.length > 1 || udpPort !== undefined : scheme === 'sctp';
}
