// A registrar with the default transport serves an address without a scheme over TCP and over SCTP, at the same port.
import { isWildcard, shareAddress, TransportError } from '@rserpool/pool-engine';
import type { Endpoint } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { parseAddress } from '../network/address.ts';
import type { AddressUse, Network } from '../network/network.ts';
import { isSctpAddress } from '../network/sctp-options.ts';
import { RSerPoolError } from '../rserpool-error.ts';

/** The transports of one address, that of the chosen transport first. */
export type AddressTransports = readonly [MessageTransport] | readonly [MessageTransport, MessageTransport];

/** A port that is free for one protocol is seldom taken for the other. */
const maxFreePortAttempts = 20;

/**
 * Resolves one option's addresses. One without a scheme gets both protocols, except a protocol that another entry names for the same
 * place: `['10.0.0.1', 'tcp://10.0.0.1']` has one endpoint of each.
 * @param like an address without a scheme has this protocol first; default: that of the chosen transport
 * @throws RSerPoolError invalid-argument
 */
export async function resolveAddresses(
  network: Network,
  texts: readonly string[],
  what: string,
  use: AddressUse,
  like?: MessageTransport,
): Promise<AddressTransports[]> {
  const entries = await Promise.all(
    texts.map(async (text) => ({
      transport: await network.resolve(text, what, use, like),
      namesProtocol: parseAddress(text, what).scheme !== undefined || isSctpAddress(text, what),
    })),
  );
  const named = entries.flatMap(({ transport, namesProtocol }) => (namesProtocol ? transport : []));
  return entries.map(({ transport, namesProtocol }) => {
    if (namesProtocol || !network.acceptsBoth) return [transport];
    const other = { ...transport, protocol: transport.protocol === 'tcp' ? 'sctp' : 'tcp' } as const;
    const [first = transport, second] = [transport, other].filter(
      (candidate) => !named.some((one) => overlaps(one, candidate)),
    );
    return second === undefined ? [first] : [first, second];
  });
}

function overlaps(one: MessageTransport, other: MessageTransport): boolean {
  const sharesHost =
    shareAddress(one.addresses, other.addresses) || [...one.addresses, ...other.addresses].some(isWildcard);
  return one.protocol === other.protocol && one.port === other.port && sharesHost;
}

/**
 * Opens the endpoints of one address, all at the same port. If one fails, none stays open.
 * @throws RSerPoolError listen-failed
 */
export async function listenAtOnePort(
  [first, second]: AddressTransports,
  listen: (local: MessageTransport) => Promise<Endpoint>,
): Promise<readonly [Endpoint, ...Endpoint[]]> {
  for (let attempt = 1; ; attempt++) {
    const endpoint = await listen(first);
    if (second === undefined) return [endpoint];
    try {
      return [endpoint, await listen({ ...second, port: endpoint.local.port })];
    } catch (thrown) {
      endpoint.close();
      if (first.port !== 0 || !isInUse(thrown) || attempt === maxFreePortAttempts) throw withAdvice(thrown);
    }
  }
}

function isInUse(thrown: unknown): boolean {
  const cause = thrown instanceof RSerPoolError ? thrown.cause : undefined;
  return cause instanceof TransportError && cause.code === 'address-in-use';
}

function withAdvice(thrown: unknown): unknown {
  if (!(thrown instanceof RSerPoolError) || !(thrown.cause instanceof TransportError)) return thrown;
  const { code, cause } = thrown;
  const advice =
    "By default a registrar takes each port for both TCP and UDP. Choose another port, or one transport: 'tcp' or 'sctp-udp' in --transport or the option 'transport'";
  return new RSerPoolError(code, `${cause.message}. ${advice}`, { cause });
}
