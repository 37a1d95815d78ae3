import { expect, test } from 'vitest';
import { AsapClient } from './support/asap-client.ts';
import { RegistrarWorld } from './support/registrar-world.ts';

test.each([0, 100, 300, 700, 1_200, 2_000, 4_000])(
  'a restart with a new identifier after %i ms counts no error',
  (pauseMs) => {
    const world = new RegistrarWorld(1);
    const one = world.registrar('r1', 1);
    const two = world.registrar('r2', 2, { peers: ['r1'] });
    world.clock.runFor(5_000);
    world.kill(one);
    world.clock.runFor(pauseMs);
    const restarted = world.registrar('r1', 3, { peers: ['r2'] });
    world.clock.runFor(30_000);
    expect(two.engine.peers().map(({ registrarId }) => registrarId)).toEqual([3]);
    for (const { engine } of [restarted, two])
      expect(engine.statistics).toMatchObject({ identifiersRefused: 0, errorsReceived: 0 });
  },
);

test.each([0, 300, 520, 700, 1_200])(
  'nor does one after %i ms, while its peer announces registrations',
  (pauseMs) => {
    const world = new RegistrarWorld(1, { delay: { minMs: 40, maxMs: 40 } });
    const one = world.registrar('r1', 1);
    const two = world.registrar('r2', 2, { peers: ['r1'] });
    world.clock.runFor(5_000);
    const client = new AsapClient(world, 'e1', 'r2');
    world.kill(one);
    world.clock.runFor(pauseMs);
    const restarted = world.registrar('r1', 3, { peers: ['r2'] });
    for (let elementId = 1; elementId <= 10; elementId++) client.register(elementId);
    world.clock.runFor(30_000);
    for (const { engine } of [restarted, two]) expect(engine.statistics.identifiersRefused).toBe(0);
  },
);
