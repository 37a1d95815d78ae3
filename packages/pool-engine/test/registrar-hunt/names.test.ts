import { describe, expect, it } from 'vitest';
import { AsapWorld, FakeRegistrar, transportOf } from './asap-world.ts';
import { hunter } from './hunter.ts';

describe('registrars that are configured by name', () => {
  it('tries every address of a name', () => {
    const world = new AsapWorld();
    for (const address of ['a', 'b', 'c', 'd']) world.network.node(address);
    new FakeRegistrar(world, 'e');
    world.names.set('registrars', ['a', 'b', 'c', 'd', 'e']);
    const { hunt, homes } = hunter(world, { registrars: ['registrars'] });
    hunt.start();
    world.clock.runFor(100);
    expect(homes).toEqual(['e']);
  });

  it('follows a name that moves, also while the old address is silent', () => {
    const world = new AsapWorld();
    const old = new FakeRegistrar(world, 'old');
    world.names.set('registrar', ['old']);
    const { hunt, homes } = hunter(world, { registrars: ['registrar'] });
    hunt.start();
    world.until(() => homes.length === 1);
    old.kill('machine');
    new FakeRegistrar(world, 'new');
    world.names.set('registrar', ['new']);
    world.until(() => hunt.home === undefined);
    world.clock.runFor(200);
    expect(homes).toEqual(['old', 'new']);
  });

  it('takes an unknown name for a registrar that is down, and says so once', () => {
    const world = new AsapWorld();
    const { hunt, host, homes } = hunter(world, { registrars: ['later'] });
    hunt.start();
    world.clock.runFor(5_000);
    new FakeRegistrar(world, 'a');
    world.names.set('later', ['a']);
    world.until(() => homes.length === 1, 10_000);
    expect(host.logged.filter((event) => event.startsWith('name is'))).toEqual([
      'name is unknown',
      'name is known',
    ]);
  });

  it('keeps the last known addresses while the name server fails', () => {
    const world = new AsapWorld();
    const registrar = new FakeRegistrar(world, 'a');
    world.names.set('registrar', ['a']);
    const { hunt, homes } = hunter(world, { registrars: ['registrar'] });
    hunt.start();
    world.until(() => homes.length === 1);
    world.names.clear();
    registrar.kill();
    world.clock.runFor(2_000);
    registrar.listen();
    world.until(() => homes.length === 2, 10_000);
  });

  it('backs off from registrars that close each connection, although some addresses stay untried', () => {
    const world = new AsapWorld();
    world.lookupMs = 20;
    const addresses = ['a', 'b', 'c', 'd'];
    for (const address of addresses) new FakeRegistrar(world, address);
    world.names.set('registrars', addresses);
    const { hunt, homes } = hunter(world, { registrars: ['registrars'] });
    hunt.start();
    while (world.clock.nowMs < 10_000) {
      world.until(() => hunt.home !== undefined);
      hunt.home?.abort();
      world.until(() => hunt.home === undefined);
    }
    expect(homes.length).toBeLessThan(20);
  });

  it('backs off although each lookup gives another address', () => {
    const world = new AsapWorld();
    world.lookupMs = 20;
    for (const address of ['a', 'b']) world.network.node(address);
    let lookups = 0;
    world.names.get = () => [++lookups % 2 === 0 ? 'a' : 'b'];
    hunter(world, { registrars: ['rotating'] }).hunt.start();
    world.clock.runFor(10_000);
    expect(lookups).toBeGreaterThan(3);
    expect(lookups).toBeLessThan(20);
  });

  it('does not let a lookup that hangs hold up the other registrars', () => {
    const world = new AsapWorld();
    world.lookupMs = 60_000;
    world.network.node('a');
    const { hunt, homes } = hunter(world, { registrars: ['hangs', transportOf('a')] });
    hunt.start();
    world.clock.runFor(1_000);
    new FakeRegistrar(world, 'a');
    world.until(() => homes.length === 1, 3_000);
  });
});
