import { poolHandle } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import type { Fidelity } from '@rserpool/virtual-network';
import { describe, expect, it } from 'vitest';

const pool = poolHandle('Pool');

/** The elements 1 and 2 are at home at r1. A client of each registrar asks for all elements. */
function twoRegistrars(fidelity: Fidelity) {
  const world = new PoolWorld({ seed: 1, fidelity });
  const registrars = ['r1', 'r2'];
  registrars.forEach((name, index) =>
    world.startRegistrar(name, { registrarId: index + 1, peers: registrars }),
  );
  world.clock.runFor(5_000);
  const start = (elementId: number) =>
    world.startElement(`e${elementId}`, { pool, elementId, registrars: ['r1'], hearsAnnounces: false });
  const [first] = [start(1), start(2)];
  const users = registrars.map((name) =>
    world.startUser(`u-${name}`, { registrars: [name], hearsAnnounces: false, items: Infinity }),
  );
  const said = new Map<string, readonly number[] | undefined>();
  world.observers.push({
    onAsapSent: (by, _to, message) => {
      if (message.type === 'handle-resolution-response') said.set(by.name, message.withdrawn);
    },
  });
  const withdrawnAfter = (waitMs: number) => {
    world.clock.runFor(waitMs);
    for (const user of users) user.engine.resolve(pool, () => undefined);
    world.clock.runFor(500);
    return registrars.map((name) => said.get(name));
  };
  world.clock.runFor(1_000);
  return { world, first, start, withdrawnAfter };
}

describe.each(['typed', 'rfc'] as const)('all registrars call an element withdrawn (%s)', (fidelity) => {
  it('for 30 s after it has deregistered', () => {
    const { first, withdrawnAfter } = twoRegistrars(fidelity);
    expect(withdrawnAfter(0)).toEqual([[], []]);
    first.engine.stop();
    expect(withdrawnAfter(28_000)).toEqual([[1], [1]]);
    expect(withdrawnAfter(3_000)).toEqual([[], []]);
  });

  it('only until it registers again', () => {
    const { world, first, start, withdrawnAfter } = twoRegistrars(fidelity);
    first.engine.stop();
    world.clock.runFor(1_000);
    world.kill('e1');
    start(1);
    expect(withdrawnAfter(1_000)).toEqual([[], []]);
  });

  it('while it is out of service', () => {
    const { first, withdrawnAfter } = twoRegistrars(fidelity);
    first.engine.describe({ labels: {}, unfit: 'sick' });
    expect(withdrawnAfter(60_000)).toEqual([[1], [1]]);
  });

  it('never because they have lost contact with it', () => {
    const { world, withdrawnAfter } = twoRegistrars(fidelity);
    world.cut('e1', 'r1');
    world.cut('e1', 'r2');
    world.clock.runUntil(
      () => world.registrars().every(({ engine }) => engine.handlespace.elementCount === 1),
      60_000,
    );
    expect(world.registrars().map(({ engine }) => engine.handlespace.elementCount)).toEqual([1, 1]);
    expect(withdrawnAfter(0)).toEqual([[], []]);
  });
});

it('a registrar calls an element withdrawn that deregisters after it was lost', () => {
  const { world, first, withdrawnAfter } = twoRegistrars('rfc');
  world.suspend('e1');
  world.clock.runUntil(() => world.registrars()[0]?.engine.handlespace.elementCount === 1, 60_000);
  expect(withdrawnAfter(0)[0]).toEqual([]);
  first.engine.stop();
  world.resume('e1');
  expect(withdrawnAfter(5_000).flat()).toEqual([1]);
});

it('all registrars call a lost element withdrawn while its address is registered as sick', () => {
  const { world, withdrawnAfter } = twoRegistrars('rfc');
  world.kill('e1');
  expect(withdrawnAfter(60_000)).toEqual([[], []]);
  const successor = world.startElement('e1', { pool, elementId: 3, registrars: ['r1'] });
  expect(withdrawnAfter(1_000)).toEqual([[], []]);
  successor.engine.describe({ labels: {}, unfit: 'sick' });
  expect(withdrawnAfter(1_000)).toEqual([
    [3, 1],
    [3, 1],
  ]);
});
