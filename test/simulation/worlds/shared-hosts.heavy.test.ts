import { PoolWorld } from '@rserpool/virtual-network';
import type { VirtualNode } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';

const hosts = ['h1', 'h2', 'h3'] as const;
const networks = [1, 2] as const;

const addressOf = (host: string, network: number): string => `10.${network}.0.${host.slice(1)}`;

/** The process `server@h1` runs on the host h1, beside any others. The name `h1/2` stands for that host's address in network 2. */
class SharedHosts extends PoolWorld {
  override addressesOf(name: string): readonly string[] {
    const [host = '', network] = name.replace(/.*@/, '').split('/');
    return (network === undefined ? networks : [Number(network)]).map((one) => addressOf(host, one));
  }

  override newNode(name: string): VirtualNode {
    const [first = '', ...further] = this.addressesOf(name);
    return this.network.node(first, ...further);
  }
}

const seeds = Array.from({ length: 60 }, (_, index) => index + 1);

test.each(seeds)(
  "with one of two networks down, all clients reach a server on a registrar's host: seed %i",
  (seed) => {
    const world = new SharedHosts({ seed, fidelity: 'rfc' });
    const random = world.clock.randomStream('placement');
    const oneOf = <T>(choices: readonly T[]): T => choices[random.nextUint32() % choices.length] as T;
    const registrars = ['h1', 'h2'];
    for (const [index, host] of registrars.entries())
      world.startRegistrar(`registrar@${host}`, { registrarId: index + 1, peers: registrars });
    world.clock.runFor(5_000);
    // A process knows the registrar of its own host by one address.
    const knownAt = (host: string): string[] => (host === 'h3' ? registrars : [`${host}/${oneOf(networks)}`]);
    const options = { hearsAnnounces: false };
    const serverHost = oneOf(registrars);
    const server = world.startElement(`server@${serverHost}`, {
      ...options,
      pool: 'pool',
      registrars: knownAt(serverHost),
    });
    world.clock.runFor(5_000);

    const failed = oneOf(networks);
    for (const from of hosts)
      for (const to of hosts.filter((other) => other !== from))
        for (const network of networks) {
          world.network.cut(addressOf(from, failed), addressOf(to, network));
        }
    world.clock.runFor(oneOf([0, 3_000, 60_000]));

    const clients = hosts.map((host) =>
      world.startUser(`client@${host}`, { ...options, registrars: knownAt(host) }).openSession('pool'),
    );
    for (const client of clients) client.ask();
    world.clock.runFor(15_000);
    expect(
      clients.map(({ session, openRequests }) => [session.state.element?.elementId, openRequests.size]),
    ).toEqual(hosts.map(() => [server.elementId, 0]));
    for (const { engine } of world.registrars()) {
      const [pool] = engine.handlespace.pools();
      const [element] = pool?.elements() ?? [];
      expect(element?.asapTransport?.addresses.toSorted()).toEqual(world.addressesOf(serverHost));
    }
  },
);
