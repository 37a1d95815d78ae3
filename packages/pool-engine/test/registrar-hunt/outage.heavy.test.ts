import { describe, expect, it } from 'vitest';
import { AsapWorld, FakeRegistrar, transportOf } from './asap-world.ts';
import { hunter } from './hunter.ts';

/** As on real transports: an attempt to reach a silent host takes this long. */
const network = { connectTimeoutMs: 10_000 };
/** They end at different points of a round. */
const outagesMs = [700, 3_100, 7_200, 9_900, 12_500, 22_000, 31_300, 87_000, 200_000];
const returnMs = 6_000;

describe('a registrar that returns is found within 6 s', () => {
  // The first host is the one that returns.
  it.each([
    'refusing',
    'silent',
    'refusing refusing refusing',
    'silent silent silent',
    'refusing silent silent',
    'silent refusing refusing',
    'refusing silent silent silent silent',
    'silent silent silent silent silent silent silent',
  ])('among hosts that are: %s', (kinds) => {
    for (const [seed, outageMs] of outagesMs.entries()) {
      const world = new AsapWorld(seed, network);
      const registrars = kinds.split(' ').map((kind, index) => {
        world.network.node(`r${index}`);
        if (kind === 'silent') world.network.cut('me', `r${index}`);
        return transportOf(`r${index}`);
      });
      const { hunt, host, homes } = hunter(world, { registrars });
      hunt.start();
      world.clock.runFor(outageMs);
      new FakeRegistrar(world, 'r0');
      world.network.heal('me', 'r0');
      world.until(() => homes.length === 1, returnMs);
      expect(host.mostOpening).toBeLessThanOrEqual(3);
    }
  });

  it('at a new address of its name, while the old ones are silent and still listed', () => {
    for (const [seed, outageMs] of outagesMs.entries()) {
      const world = new AsapWorld(seed, network);
      const old = ['a', 'b', 'c'].map((address) => new FakeRegistrar(world, address));
      world.names.set('registrars', ['a', 'b', 'c']);
      const { hunt, homes } = hunter(world, { registrars: ['registrars'] });
      hunt.start();
      world.clock.runFor(100);
      const transports = old.map(({ transport }) => transport);
      for (const one of old) one.send({ type: 'server-announce', registrarId: 1, transports });
      world.clock.runFor(100);
      for (const one of old) one.kill('machine');
      world.until(() => hunt.home === undefined);
      world.clock.runFor(outageMs);
      new FakeRegistrar(world, 'new');
      world.names.set('registrars', ['new']);
      world.until(() => homes.length === 2, returnMs);
    }
  });

  it.each([1, 5_000])('after a name server that failed within %i ms', (lookupMs) => {
    for (const [seed, outageMs] of outagesMs.entries()) {
      const world = new AsapWorld(seed, network);
      new FakeRegistrar(world, 'a');
      world.names.set('registrar', ['a']);
      Object.assign(world, { isNameServerDown: true, lookupMs });
      const { hunt, homes } = hunter(world, { registrars: ['registrar', transportOf('silent')] });
      hunt.start();
      world.clock.runFor(outageMs);
      Object.assign(world, { isNameServerDown: false, lookupMs: 1 });
      world.until(() => homes.length === 1, returnMs);
    }
  });
});

it('reaches one of five registrars, although each needs 7 s to connect', () => {
  const world = new AsapWorld(1, network);
  const registrars = ['a', 'b', 'c', 'd', 'e'].map((address) => {
    world.network.setDelay('me', address, { minMs: 3_500, maxMs: 3_500 });
    return new FakeRegistrar(world, address).transport;
  });
  const { hunt, homes } = hunter(world, { registrars });
  hunt.start();
  world.clock.runFor(7_100);
  expect(homes).toHaveLength(1);
});
