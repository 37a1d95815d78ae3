import { isLoopback } from '@rserpool/pool-engine';
import type { Balancer } from './balancer.ts';
import { addressOf, type Server } from './server.ts';

/** The servers of a pool, and its policy's choice among them. */
export type ServerChoice = Pick<Balancer, 'servers' | 'select'>;

/**
 * What a client on another machine may learn: there, a loopback address would lead to another program.
 * @param onWithheld called if a server is left out
 */
export function forOtherMachines(choice: ServerChoice, onWithheld: () => void): ServerChoice {
  const { servers } = choice;
  const withheld = servers.filter(({ hosts }) => hosts.every(isLoopback)).map(({ address }) => address);
  if (withheld.length > 0) onWithheld();
  return {
    servers: servers.flatMap((server) => withoutLoopback(server) ?? []),
    select(exclude = new Set()) {
      // The client knows a server by the address that it was told.
      const tried = servers.filter((server) => exclude.has(withoutLoopback(server)?.address ?? ''));
      const avoided = new Set([...exclude, ...withheld, ...tried.map(({ address }) => address)]);
      const server = choice.select(avoided);
      return server && withoutLoopback(server);
    },
  };
}

function withoutLoopback(server: Server): Server | undefined {
  const hosts = server.hosts.filter((host) => !isLoopback(host));
  const [host] = hosts;
  return host === undefined
    ? undefined
    : { ...server, hosts, host, address: addressOf({ host, port: server.port }) };
}
