import { expect, it } from 'vitest';
import { realPool, startElement, startUser } from '../pool-element/registrar-pool.ts';
import { RegistrarWorld } from '../registrar/support/registrar-world.ts';
import type { TestRegistrarOptions } from '../registrar/support/registrar-world.ts';

const both = ['r1', 'r2'];
const policy = { name: 'least-used-dpf', load: 0, loadDpf: 1_000, distanceMs: 0 } as const;

/** r1, e1 and u1 are at one site, and r2 and e2 at another, 150 ms away. */
function twoSites(nearestRegistrar: boolean | undefined, seed = 1) {
  const world = new RegistrarWorld(seed, { delay: { minMs: 1, maxMs: 2 } });
  for (const here of ['r1', 'e1', 'u1'])
    for (const there of ['r2', 'e2']) world.network.setDelay(here, there, { minMs: 150, maxMs: 150 });
  world.mesh(2);
  const option = nearestRegistrar === undefined ? {} : { nearestRegistrar };
  const element = startElement(world, 'e1', both, { elementId: 1, policy, ...option });
  startElement(world, 'e2', both, { elementId: 2, policy, ...option });
  world.clock.runFor(2_000);
  const user = startUser(world, 'u1', both, { subscribe: true, ...option });
  user.resolve(realPool, () => undefined);
  world.clock.runFor(2_000);
  const homes = () => [element, user].map(({ state }) => state.home?.addresses[0]);
  const restartNear = (downMs: number, how: 'process' | 'machine', options: TestRegistrarOptions = {}) => {
    for (const near of world.registrars.filter(({ address }) => address === 'r1')) world.kill(near, how);
    world.clock.runFor(downMs);
    expect(homes()).toEqual(['r2', 'r2']);
    return world.registrar('r1', 100 + Math.round(world.clock.nowMs), { peers: both, ...options });
  };
  return { world, element, user, homes, restartNear };
}

const moves = (world: RegistrarWorld): number =>
  world.network.logEntries.filter(({ event }) => event === 'nearer registrar found').length;

it.each([
  { downMs: 2_000, how: 'process', seed: 1 },
  { downMs: 40_000, how: 'machine', seed: 2 },
  { downMs: 900_000, how: 'process', seed: 3 },
] as const)('they return after each restart of $downMs ms ($how)', ({ downMs, how, seed }) => {
  const { world, user, homes, restartNear } = twoSites(true, seed);
  const farEvents = world.registrars[1]?.events ?? [];
  for (let restarts = 0; restarts < 3; restarts++) {
    restartNear(downMs, how);
    const eventsBefore = farEvents.length;
    world.clock.runFor(15_000);
    expect(homes()).toEqual(['r1', 'r1']);
    expect(farEvents.slice(eventsBefore).filter(({ type }) => type === 'removed')).toEqual([]);
    const distances = user.members(realPool).map(({ element }) => [element.elementId, element.policy]);
    expect(Object.fromEntries(distances)).toMatchObject({ 1: { distanceMs: 0 }, 2: { distanceMs: 150 } });
  }
});

it('by default they stay at the far registrar', () => {
  const { world, homes, restartNear } = twoSites(undefined);
  restartNear(2_000, 'process');
  world.clock.runFor(600_000);
  expect(homes()).toEqual(['r2', 'r2']);
});

it('at their nearest registrar they send nothing more', () => {
  const resolutions = [true, false].map((option) => {
    const { world } = twoSites(option);
    world.clock.runFor(600_000);
    return world.registrars.map(({ engine }) => engine.statistics.resolutions);
  });
  expect(resolutions[0]).toEqual(resolutions[1]);
});

it('they avoid a near registrar that is cut off from its peer, until that is repaired', () => {
  const { world, homes, restartNear } = twoSites(true);
  world.cut('r1', 'r2');
  restartNear(2_000, 'process');
  world.clock.runFor(120_000);
  expect(homes()).toEqual(['r2', 'r2']);
  world.heal('r1', 'r2');
  world.clock.runFor(30_000);
  expect(homes()).toEqual(['r1', 'r1']);
});

it('a near registrar that rejects the server is tried ever less often', () => {
  const { world, element, restartNear } = twoSites(true);
  const near = restartNear(2_000, 'process', { limits: { elementsPerChannel: 0 } });
  world.clock.runFor(1_800_000);
  expect(near.events.filter(({ type }) => type === 'rejected')).toHaveLength(6);
  expect(element.state.phase).toBe('registered');
  expect(world.registrars[0]?.events.filter(({ type }) => type === 'removed')).toEqual([]);
});

it('registrars whose delays take turns at being shorter do not move a server back and forth', () => {
  const world = new RegistrarWorld(1, { delay: { minMs: 30, maxMs: 30 } });
  const registrars = world.mesh(2);
  startElement(world, 'e1', both, { nearestRegistrar: true });
  world.clock.runFor(1_000);
  for (let turn = 0; turn < 100; turn++) {
    for (const [index, address] of both.entries()) {
      const delayMs = (turn + index) % 2 === 0 ? 25 : 90;
      world.network.setDelay('e1', address, { minMs: delayMs, maxMs: delayMs });
    }
    world.clock.runFor(17_000);
  }
  expect(moves(world)).toBe(0);
  const probes = registrars.reduce((sum, { engine }) => sum + engine.statistics.resolutions, 0);
  expect(probes).toBeGreaterThan(5);
  expect(probes).toBeLessThan(20);
});

it('a stopped client compares no more', () => {
  const { world, element, user, restartNear } = twoSites(true);
  const near = restartNear(2_000, 'process');
  user.stop();
  element.stop();
  world.clock.runFor(60_000);
  expect(near.engine.statistics.resolutions).toBe(0);
});
