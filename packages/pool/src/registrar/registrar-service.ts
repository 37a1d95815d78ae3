import { TransportError } from '@rserpool/pool-engine';
import type { Endpoint, MessageCodec } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { WellKnownPort } from '../network/address.ts';
import { advertiseAt } from '../network/advertised-address.ts';
import { LateAcceptor } from '../network/open-channels.ts';
import { boundAt } from '../network/network.ts';
import type { Network } from '../network/network.ts';
import { RSerPoolError } from '../rserpool-error.ts';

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
  /** One endpoint per address. */
  readonly endpoints: Several<Endpoint>;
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
    const services = await mapInOrder(several(options[name]) ?? ['127.0.0.1'], async (text) => {
      const local = await network.resolve(text, name, name);
      const endpoint = await network
        .listenChannels(local, codec, acceptor.accept)
        .catch((thrown: unknown) => {
          throw withPortAdvice(thrown, local);
        });
      open.push(endpoint);
      return { endpoint, transport: boundAt(endpoint, local) };
    });
    const [{ transport }] = services;
    const told = several(options.advertise?.[name]);
    return {
      acceptor,
      endpoints: await mapInOrder(services, ({ endpoint }) => endpoint),
      transports:
        told === undefined
          ? await mapInOrder(services, (service) => service.transport)
          : await mapInOrder(told, async (text, index) =>
              advertiseAt(
                await network.resolve(text, `advertise.${name}`, 'any port', transport),
                open,
                index,
              ),
            ),
    };
  } catch (thrown) {
    for (const endpoint of open) endpoint.close();
    throw thrown;
  }
}

/** A registrar with default addresses also takes TCP port 3863, which its user may not know. */
function withPortAdvice(thrown: unknown, { protocol, port }: MessageTransport): unknown {
  if (protocol !== 'tcp' || port !== WellKnownPort.asap || !(thrown instanceof RSerPoolError)) return thrown;
  const { code, cause } = thrown;
  if (!(cause instanceof TransportError) || cause.code !== 'address-in-use') return thrown;
  const advice = `A registrar with default options also listens on TCP port ${port}. To free the port, start that registrar with --asap 127.0.0.1 (the option 'asap') or --transport sctp-udp`;
  return new RSerPoolError(code, `${cause.message}. ${advice}`, { cause });
}

function several(texts: AddressTexts = []): Several<string> | undefined {
  const [first, ...others] = typeof texts === 'string' ? [texts] : texts;
  return first === undefined ? undefined : [first, ...others];
}

async function mapInOrder<T, R>(
  [first, ...others]: Several<T>,
  act: (item: T, index: number) => R | Promise<R>,
): Promise<Several<R>> {
  const results: [R, ...R[]] = [await act(first, 0)];
  for (const item of others) results.push(await act(item, results.length));
  return results;
}
