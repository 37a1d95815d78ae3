import { expect, test } from 'vitest';
import { serverStateOf } from '@rserpool/wire';
import type { ServerState } from '@rserpool/wire';
import { realPool, startElement, startUser } from '../pool-element/registrar-pool.ts';
import { RegistrarWorld } from './support/registrar-world.ts';

const names = ['r1', 'r2', 'r3'];
const drained = { labels: {}, state: 'drained' } as const;
const serving = { labels: {}, state: 'serving' } as const;

/** Server 1 is drained, and server 2 serves. Both have their home at r1. */
function start(seed = 1) {
  const world = new RegistrarWorld(seed);
  world.mesh(3);
  const server = startElement(world, 'e1', ['r1'], { elementId: 1, description: drained });
  startElement(world, 'e2', ['r1'], { elementId: 2, description: serving });
  world.clock.runFor(1_000);
  const statesOf = (elementId: number): (ServerState | 'missing')[] =>
    world.registrars.map(({ engine }) => {
      const element = engine.handlespace.find(realPool, elementId);
      return element === undefined ? 'missing' : serverStateOf(element.description);
    });
  const isMissedWithin = (limitMs: number): boolean =>
    world.clock.runUntil(() => statesOf(1).includes('missing'), limitMs);
  return { world, server, statesOf, isMissedWithin };
}

const pairs = (some: readonly string[], others: readonly string[]): (readonly [string, string])[] =>
  some.flatMap((one) => others.map((other) => [one, other] as const));

test.each([
  ['it is cut off', pairs(['e1'], names)],
  ['it is cut off together with its home', pairs(['e1', 'r1'], ['r2', 'r3'])],
  ['it is cut off, and its home too', [...pairs(['e1'], names), ...pairs(['r1'], ['r2', 'r3'])]],
  ['another registrar is cut off', pairs(['r3'], ['e1', 'r1', 'r2'])],
])('an operator finds a drained server at each registrar while %s, and afterwards', (_, cuts) => {
  for (let seed = 1; seed <= 20; seed++) {
    const { world, server, statesOf, isMissedWithin } = start(seed);
    for (const [near, far] of cuts) world.cut(near, far);
    expect(isMissedWithin(2_000 * seed), `seed ${seed}`).toBe(false);
    for (const [near, far] of cuts) world.heal(near, far);
    expect(isMissedWithin(90_000), `seed ${seed}`).toBe(false);
    server.describe(serving);
    world.clock.runFor(1_000);
    expect(statesOf(1), `seed ${seed}`).toEqual(['serving', 'serving', 'serving']);
  }
});

test('a registrar that has taken a drained server over in vain leaves it to its home', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { world, server, statesOf } = start(seed);
    world.cut('r1', 'r2');
    server.describe({ ...serving, unfit: 'sick' });
    world.clock.runFor(12_000);
    world.heal('r1', 'r2');
    world.clock.runFor(30_000);
    const differs = (): boolean => statesOf(1).some((state) => state !== 'sick');
    expect(world.clock.runUntil(differs, 60_000), `seed ${seed}`).toBe(false);
  }
});

test('a drained server stays listed while it is stopped, whatever clients report', () => {
  const { world, isMissedWithin } = start();
  const user = startUser(world, 'u', ['r2']);
  user.resolve(realPool, () => undefined);
  world.clock.runFor(100);
  world.network.suspend('e1');
  user.reportFailure(realPool, 1);
  expect(isMissedWithin(40_000)).toBe(false);
});

test('a silent server that is in service goes at once, and a drained one after a minute', () => {
  const { world, statesOf } = start();
  for (const address of ['e1', 'e2']) world.network.kill(address, 'machine');
  world.clock.runFor(13_000);
  expect(statesOf(2)).toEqual(['missing', 'missing', 'missing']);
  world.clock.runFor(75_000);
  expect(statesOf(1)).toEqual(['missing', 'missing', 'missing']);
});

test('a drained server that has crashed goes as soon as any other', () => {
  const { world, isMissedWithin } = start();
  world.network.kill('e1');
  expect(isMissedWithin(700)).toBe(true);
});
