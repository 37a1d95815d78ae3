import { describe, expect, it } from 'vitest';
import type { PoolUserEngine } from '../../src/pool-user/pool-user-engine.ts';
import { realPool, startElement, startUser } from '../pool-element/registrar-pool.ts';
import { AsapWorld, FakeRegistrar, otherPool, transportOf } from '../registrar-hunt/asap-world.ts';
import { hunter } from '../registrar-hunt/hunter.ts';
import { RegistrarWorld } from '../registrar/support/registrar-world.ts';
import type { TestRegistrar } from '../registrar/support/registrar-world.ts';

const forgottenMs = 80_000;

/** Registrars r1, r2, ... without multicast, and a client that is configured with r1 alone and uses a pool. */
function startPool(count: number): { world: RegistrarWorld; user: PoolUserEngine } {
  const world = new RegistrarWorld();
  world.asapGroup.send = () => undefined;
  world.mesh(count);
  startElement(world, 'bystander', ['r1'], { poolHandle: otherPool });
  const user = startUser(world, 'user', ['r1']);
  world.clock.runFor(1_000);
  user.resolve(otherPool, () => undefined);
  expect(findsServer(world, user)).toBe(false);
  return { world, user };
}

function findsServer(world: RegistrarWorld, user: PoolUserEngine): boolean | undefined {
  let isFound: boolean | undefined;
  user.resolve(realPool, ({ ok }) => (isFound = ok));
  world.clock.runFor(15_000);
  return isFound;
}

function registrarAt(world: RegistrarWorld, wanted: string): TestRegistrar {
  const found = world.registrars.find(({ address }) => address === wanted);
  if (found === undefined) throw new Error(`no registrar at ${wanted}`);
  return found;
}

function retire(world: RegistrarWorld, address: string, how: 'stopped' | 'killed'): void {
  const registrar = registrarAt(world, address);
  if (how === 'stopped') registrar.engine.stop();
  world.clock.runFor(100);
  world.kill(registrar);
}

function isolate(world: RegistrarWorld, address: string): void {
  for (const other of world.registrars) if (other.address !== address) world.cut(other.address, address);
}

function startServerAt(world: RegistrarWorld, registrar: string): void {
  startElement(world, 'server', [registrar]);
  world.clock.runFor(5_000);
  expect(
    registrarAt(world, registrar).engine.handlespace.isOwner(registrarAt(world, registrar).engine.id),
  ).toBe(true);
}

function startOtherInstallation(world: RegistrarWorld, address: string): void {
  isolate(world, address);
  world.registrar(address, 99);
  startServerAt(world, address);
}

describe.each(['stopped', 'killed'] as const)('after a registrar was %s', (how) => {
  it.each([2, 3])('a client of %i registrars ignores another installation at its address', (count) => {
    const { world, user } = startPool(count);
    retire(world, 'r2', how);
    world.clock.runFor(forgottenMs);
    startOtherInstallation(world, 'r2');
    expect(findsServer(world, user)).toBe(false);
  });

  it('so does an idle client whose home it was', () => {
    const { world, user } = startPool(2);
    world.cut('user', 'r1');
    world.clock.runFor(30_000);
    world.heal('user', 'r1');
    retire(world, 'r2', how);
    world.clock.runFor(forgottenMs);
    startOtherInstallation(world, 'r2');
    expect(findsServer(world, user)).toBe(false);
  });

  it('a client finds it again if it returns as the only registrar', () => {
    const { world, user } = startPool(2);
    retire(world, 'r2', how);
    world.clock.runFor(forgottenMs);
    retire(world, 'r1', how);
    world.registrar('r2', 99);
    startServerAt(world, 'r2');
    expect(findsServer(world, user)).toBe(true);
  });

  it('a client still asks it if it soon restarts, cut off from its peers', () => {
    const { world, user } = startPool(2);
    retire(world, 'r2', how);
    world.clock.runFor(30_000);
    isolate(world, 'r2');
    world.registrar('r2', 99);
    startServerAt(world, 'r2');
    world.clock.runFor(forgottenMs);
    expect(findsServer(world, user)).toBe(true);
  });

  it('a client still asks a third registrar that is cut off', () => {
    const { world, user } = startPool(3);
    isolate(world, 'r3');
    world.cut('user', 'r3');
    world.clock.runFor(30_000);
    retire(world, 'r2', how);
    world.clock.runFor(forgottenMs);
    world.heal('user', 'r3');
    startServerAt(world, 'r3');
    expect(findsServer(world, user)).toBe(true);
  });
});

it('a client that was offline when a registrar stopped forgets it too', () => {
  const { world, user } = startPool(2);
  isolate(world, 'user');
  retire(world, 'r2', 'stopped');
  world.clock.runFor(30_000);
  for (const address of ['r1', 'r2']) world.heal('user', address);
  world.clock.runFor(forgottenMs);
  startOtherInstallation(world, 'r2');
  expect(findsServer(world, user)).toBe(false);
});

it.each([
  { doubtfulCount: 1, isInName: false, known: 1 },
  { doubtfulCount: 0, isInName: false, known: 0 },
  { doubtfulCount: 0, isInName: true, known: 0 },
])('a registrar that answers is kept if it is doubtful, but not if it is left out: %o', (row) => {
  const world = new AsapWorld();
  const [home, other] = [new FakeRegistrar(world, 'home'), new FakeRegistrar(world, 'other')];
  world.names.set('registrars', ['home']);
  const { hunt } = hunter(world, { registrars: ['registrars'] });
  hunt.start();
  world.clock.runFor(100);
  if (row.isInName) world.names.set('registrars', ['home', 'other']);
  hunt.lookUpNames();
  const list = { type: 'server-announce', registrarId: 1 } as const;
  home.send({ ...list, transports: [home.transport, other.transport] });
  home.send({
    ...list,
    transports: [home.transport, other.transport].slice(0, 1 + row.doubtfulCount),
    doubtfulCount: row.doubtfulCount,
  });
  world.clock.runFor(30_000);
  world.names.set('registrars', ['home']);
  world.clock.runFor(forgottenMs);
  expect(hunt.others().size).toBe(row.known);
  expect(other.channels.size).toBe(0);
});

it('a home registrar that lists only its private address stays known', () => {
  const world = new AsapWorld();
  const [first, translated] = [new FakeRegistrar(world, 'first'), new FakeRegistrar(world, 'public')];
  const { hunt, homes } = hunter(world, { registrars: [first.transport] });
  const list = { type: 'server-announce', registrarId: 1 } as const;
  hunt.start();
  world.clock.runFor(100);
  first.send({ ...list, transports: [first.transport, translated.transport] });
  world.clock.runFor(100);
  first.kill();
  world.clock.runFor(5_000);
  translated.send({ ...list, transports: [transportOf('private')] });
  world.clock.runFor(forgottenMs);
  translated.kill();
  translated.listen();
  world.clock.runFor(10_000);
  expect(homes).toEqual(['first', 'public', 'public']);
});
