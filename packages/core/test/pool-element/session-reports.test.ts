import type { Policy } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { RegistrarWorld } from '../registrar/support/registrar-world.ts';
import { realPool, startElement } from './registrar-pool.ts';

function start(policy: Policy) {
  const world = new RegistrarWorld(1);
  const { engine } = world.registrar('r1', 1);
  const element = startElement(world, 'e1', ['r1'], { elementId: 17, policy, description: { labels: {} } });
  world.clock.runFor(10_000);
  /** @returns the number that the registrar has afterwards */
  const report = (count: number): number | undefined => {
    element.reportSessions(count);
    world.clock.runFor(2_000);
    return engine.handlespace.find(realPool, 17)?.description?.sessions;
  };
  return { element, engine, report };
}

test('the number of sessions costs a registration only if it has changed by over 5 %', () => {
  const { engine, report } = start({ name: 'round-robin' });
  expect([0, 1, 1, 100, 105, 106, 0].map(report)).toEqual([undefined, 1, 1, 100, 100, 106, 0]);
  expect(engine.statistics.reregistrations).toBe(4);
});

test('with degradation, which a registration resets, it waits for the next load', () => {
  const policy = { name: 'least-used-degradation', load: 0, degradation: 1 } as const;
  const { element, engine, report } = start(policy);
  expect(report(3)).toBeUndefined();
  expect(engine.statistics.reregistrations).toBe(0);
  element.updatePolicy({ ...policy, load: 3 });
  expect(report(3)).toBe(3);
});
