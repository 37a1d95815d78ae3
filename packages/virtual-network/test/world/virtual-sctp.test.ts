import { describe, expect, it } from 'vitest';
import { AssociationWorld, Recorder, numberOf, numbered } from './support/association-world.ts';

const [client, client2, server, server2] = ['10.0.0.1', '10.1.0.1', '10.0.0.2', '10.1.0.2'];

async function connected(
  options: ConstructorParameters<typeof AssociationWorld>[0] = {},
): Promise<AssociationWorld & { client: ReturnType<AssociationWorld['connect']> }> {
  const addresses = { clientAddresses: [client], serverAddresses: [server] } as const;
  const world = await new AssociationWorld({ hasSctp: true, ...addresses, ...options }).listen();
  const opened = world.connect();
  world.clock.runFor(100);
  expect(opened.saw.log).toEqual(['40.000 up']); // INIT, INIT ACK, COOKIE ECHO, COOKIE ACK
  return Object.assign(world, { client: opened });
}

describe('SCTP in the virtual world', () => {
  it('carries messages in the order of their streams over links that lose, double and overtake', async () => {
    const world = await connected();
    world.network.setDefaultLink({ loss: 0.1, duplication: 0.1, reordering: 0.1 });
    const numbers = Array.from({ length: 200 }, (_, number) => number);
    for (const number of numbers) world.client.association.send(numbered(number, number % 2, 500));
    world.clock.runFor(60_000);
    for (const stream of [0, 1]) {
      const received = world.server.saw.messages.filter(({ streamId }) => streamId === stream);
      expect(received.map(numberOf)).toEqual(numbers.filter((number) => number % 2 === stream));
    }
  });

  it('continues over the second path when the first is cut, and ends when both are', async () => {
    const world = await connected({
      clientAddresses: [client, client2],
      serverAddresses: [server, server2],
    });
    world.network.cut(client, server);
    world.client.association.send(numbered(1));
    world.clock.runFor(3_000);
    expect(world.server.saw.numbers).toEqual([1]);
    world.network.cutHosts(client, server);
    world.client.association.send(numbered(2));
    world.clock.runFor(30_000);
    expect(world.client.saw.down).toEqual({ reason: 'lost', undelivered: [numbered(2)] });
  });

  it.each([
    { how: 'process', lostWithinMs: 300 },
    { how: 'machine', lostWithinMs: 13_000 },
    { how: 'suspended', lostWithinMs: 13_000 },
  ] as const)('a peer whose $how is gone is lost within $lostWithinMs ms', async ({ how, lostWithinMs }) => {
    const world = await connected();
    if (how === 'suspended') world.network.suspend(server);
    else world.network.kill(server, how);
    world.clock.runFor(lostWithinMs / 4);
    expect(world.client.saw.down).toBeUndefined();
    world.clock.runFor(lostWithinMs);
    expect(world.client.saw.down?.reason).toBe('lost');
  });

  it('a process that starts again at the same port ends the association of the last one', async () => {
    const world = await connected();
    world.network.kill(client, 'machine');
    world.connect();
    world.clock.runFor(100);
    expect(world.accepted.map(({ saw }) => saw.down?.reason)).toEqual(['lost', undefined]);
  });

  it('a machine that gets another address is found there only by new associations', async () => {
    const world = await connected();
    const node = world.network.node(client);
    world.network.removeAddress(node, client);
    world.network.addAddress(node, client2);
    world.clock.runFor(1_100);
    expect(world.client.saw.down?.reason).toBe('lost');
    const again = world.transport.port(node).connect(world.serverTransport, new Recorder(world.clock));
    world.clock.runFor(100);
    expect(again.local.addresses).toEqual([client2]);
  });
});
