import type { Association, AssociationHandler, Endpoint, Place } from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import { wrongAddress } from '../network/address.ts';
import { advertiseAt } from '../network/advertised-address.ts';
import { boundAt } from '../network/network.ts';
import type { Network } from '../network/network.ts';
import type { Given } from '../options/check-options.ts';
import { asapAddresses, listenTransportOf } from './element-addresses.ts';
import type { PoolElementOptions } from './pool-element-options.ts';
import type { Whereabouts } from './registration.ts';

interface ListenerOwner {
  readonly accept: (association: Association) => AssociationHandler;
  /** The owner must close the endpoint, even if a later step fails. */
  readonly onListening: (endpoint: Endpoint) => void;
  readonly onTls: () => void;
}

/** Opens a server's endpoint for clients, and returns the addresses to register. */
export async function listenForClients(
  options: Given<PoolElementOptions>,
  network: Network,
  registrars: readonly Place[],
  owner: ListenerOwner,
): Promise<Whereabouts> {
  const { advertise } = options;
  const asked = await listenTransportOf(options, registrars, network);
  const endpoint = await network.listen(asked, owner.accept, { role: 'use', pool: poolHandle(options.pool) });
  owner.onListening(endpoint);
  const local = boundAt(endpoint, asked);
  if (local.protocol === 'tcp' && network.security.tls !== undefined) owner.onTls();
  const reachedAt =
    advertise?.users === undefined
      ? local
      : advertiseAt(await network.resolve(advertise.users, 'advertise.users', 'any port', local), [endpoint]);
  if (advertise?.users !== undefined && reachedAt.port === 0)
    throw wrongAddress('advertise.users', "a port, or the protocol of 'listen'", advertise.users);
  return {
    userTransport: { ...reachedAt, use: 'data-control' },
    asapAddresses: await asapAddresses(local, registrars, options),
    registrars,
  };
}
