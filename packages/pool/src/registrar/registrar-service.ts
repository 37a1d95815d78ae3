import type { Endpoint, MessageCodec } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { advertiseAt } from '../network/advertised-address.ts';
import { LateAcceptor } from '../network/open-channels.ts';
import { boundAt } from '../network/network.ts';
import type { Network } from '../network/network.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { listenAtOnePort, resolveAddresses } from './service-endpoints.ts';

type Several<T> = readonly [T, ...T[]];

/** One address or several. An empty list means the default. */
export type AddressTexts = string | readonly string[];

/** Addresses of a registrar. */
export interface ServiceAddresses {
  /** The address at which servers and clients reach the registrar. Default: the registrar's option `asap`. */
  readonly asap?: AddressTexts;
  /** The address at which other registrars reach the registrar. Default: the registrar's option `enrp`. */
  readonly enrp?: AddressTexts;
}

/** A registrar's listening side for pool elements and users (ASAP) or for other registrars (ENRP). */
export interface RegistrarService<M> {
  readonly acceptor: LateAcceptor<M>;
  /** One endpoint for each protocol of each address. */
  readonly endpoints: readonly Endpoint[];
  /** Each address with its real port, and the scheme of its first endpoint. */
  readonly addresses: Several<string>;
  /** The addresses to tell others. Each peer is told the addresses by which it reaches this machine, in place of a wildcard. */
  readonly transports: Several<MessageTransport>;
}

/**
 * Listens on all addresses. If one fails, the others are closed again.
 * @throws RSerPoolError listen-failed, invalid-argument
 */
export async function openService<M>(
  network: Network,
  name: 'asap' | 'enrp',
  codec: MessageCodec<M>,
  options: ServiceAddresses & { readonly advertise?: ServiceAddresses },
): Promise<RegistrarService<M>> {
  const acceptor = new LateAcceptor<M>();
  const open: Endpoint[] = [];
  try {
    const listen = (local: MessageTransport): Promise<Endpoint> =>
      network.listenChannels(local, codec, acceptor.accept);
    const byAddress: Several<Endpoint>[] = [];
    const bound: MessageTransport[] = [];
    for (const asked of await resolveAddresses(network, listOf(options[name], ['127.0.0.1']), name, name)) {
      const endpoints = await listenAtOnePort(asked, listen);
      open.push(...endpoints);
      byAddress.push(endpoints);
      bound.push(...endpoints.map((endpoint) => boundAt(endpoint, asked[0])));
    }
    const advertised = listOf(options.advertise?.[name], []);
    const told = await resolveAddresses(network, advertised, `advertise.${name}`, 'any port', bound[0]);
    const transports = told.flatMap((ofAddress, index) =>
      ofAddress.map((transport) => advertiseAt(transport, open, byAddress[index])),
    );
    return {
      acceptor,
      endpoints: open,
      addresses: several(byAddress.map(([{ local }]) => network.addressOf(local))),
      transports: several(transports.length > 0 ? transports : bound),
    };
  } catch (thrown) {
    for (const endpoint of open) endpoint.close();
    throw thrown;
  }
}

function listOf(texts: AddressTexts | undefined, fallback: readonly string[]): readonly string[] {
  const list = [texts ?? []].flat();
  return list.length > 0 ? list : fallback;
}

function several<T>([first, ...others]: readonly T[]): Several<T> {
  if (first === undefined) throw new RSerPoolError(ErrorCode.internal, 'registrar: no address');
  return [first, ...others];
}
