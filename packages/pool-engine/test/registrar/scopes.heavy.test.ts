import { expect, test } from 'vitest';
import { RegistrarWorld, viewOf } from './support/registrar-world.ts';
import { TestElement } from './support/test-element.ts';

test.each([0, 300, 700, 1_500, 20_000])(
  'staging takes an address of production after %d ms, and nothing is shared',
  (pauseMs) => {
    const world = new RegistrarWorld();
    const production = world.registrar('r1', 1, { scope: 'production', peers: ['r2'] });
    const old = world.registrar('r2', 2, { scope: 'production', peers: ['r1'] });
    new TestElement(world, 'e1', {
      elementId: 1,
      registrars: ['r1'],
      reregistrationMs: 20,
      scope: 'production',
    });
    world.mustBecomeTrue('replicated', 10_000, () => viewOf(old.engine).length === 1);
    world.kill(old);
    world.clock.runFor(pauseMs);
    const staging = world.registrar('r2', 3, { scope: 'staging' });
    new TestElement(world, 'e2', { elementId: 2, registrars: ['r2'], scope: 'staging' });
    const isMerged = (): boolean =>
      viewOf(staging.engine).some((entry) => entry.includes('/1@')) || viewOf(production.engine).length > 1;
    expect(world.clock.runUntil(isMerged, 15_000)).toBe(false);
    expect(staging.engine.statistics.scopeConflicts).toBeGreaterThan(0);
    expect(world.log(5_000)).toMatch(/refused by a peer.*'staging' refuses 'production'/);
  },
);

test.each([
  ['the one without', { peers: [] }, { peers: ['r1'] }],
  ['the one with', { peers: ['r2'] }, { peers: [] }],
])('registrars with and without a scope share nothing if %s connects', (_, scoped, unscoped) => {
  const world = new RegistrarWorld();
  const laptop = world.registrar('r2', 2, unscoped);
  new TestElement(world, 'e2', { elementId: 2, registrars: ['r2'], reregistrationMs: 20 });
  world.mustBecomeTrue('registered', 20_000, () => viewOf(laptop.engine).length === 1);
  const { engine } = world.registrar('r1', 1, { scope: 'production', ...scoped });
  new TestElement(world, 'e1', { elementId: 1, registrars: ['r1'], scope: 'production' });
  const isMerged = (): boolean =>
    viewOf(engine).some((entry) => entry.includes('/2@')) || viewOf(laptop.engine).length > 1;
  expect(world.clock.runUntil(isMerged, 30_000)).toBe(false);
  expect(viewOf(engine)).toEqual(['EchoPool/1@1']);
  expect(engine.statistics.scopeConflicts).toBeGreaterThan(0);
  expect(world.log(5_000)).toMatch(
    /refused by a peer.*refuses registrars without one.*RSERPOOL_SCOPE=production/,
  );
});

test.each([0, 300, 1_500])(
  'a registrar that returns with a scope after %d ms takes no update from its former peer',
  (pauseMs) => {
    const world = new RegistrarWorld();
    const old = world.registrar('r1', 1);
    world.registrar('r2', 2, { peers: ['r1'] });
    new TestElement(world, 'e2', { elementId: 2, registrars: ['r2'], reregistrationMs: 20 });
    world.mustBecomeTrue('replicated', 10_000, () => viewOf(old.engine).length === 1);
    world.kill(old);
    world.clock.runFor(pauseMs);
    const { engine } = world.registrar('r1', 1, { scope: 'production' });
    expect(world.clock.runUntil(() => viewOf(engine).length > 0, 15_000)).toBe(false);
    expect(engine.statistics.scopeConflicts).toBeGreaterThan(0);
  },
);

test('a registrar that its peer refuses is not ready until it has a peer of its own scope', () => {
  const world = new RegistrarWorld();
  const first = world.registrar('r1', 1, { scope: 'production' });
  const { engine } = world.registrar('r2', 2, { scope: 'staging', peers: ['r1'] });
  expect(world.clock.runUntil(() => engine.isReady, 30_000)).toBe(false);
  expect(first.engine.isReady).toBe(true);
  world.kill(first);
  world.registrar('r1', 3, { scope: 'staging' });
  expect(world.clock.runUntil(() => engine.isReady, 10_000)).toBe(true);
});

test.each([
  ['peers', { multicast: true, scope: 'production' }, 1, false],
  ['with and without a scope', { multicast: true }, 0, true],
  ['of different scopes', { multicast: true, scope: 'staging' }, 0, false],
  ['unable to find each other', { multicast: false, scope: 'production' }, 0, true],
])('registrars that announce themselves and are %s', (_, options, peers, isSplit) => {
  const world = new RegistrarWorld();
  const { engine } = world.registrar('r1', 1, { multicast: true, scope: 'production' });
  world.registrar('r2', 2, options);
  world.clock.runFor(20_000);
  expect(engine.peers()).toHaveLength(peers);
  expect(world.log(5_000).includes('the handlespace is split')).toBe(isSplit);
});
