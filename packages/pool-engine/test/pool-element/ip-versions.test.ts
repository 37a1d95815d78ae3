import { CauseCode } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import { AsapWorld, FakeRegistrar, grant, reject, transportOf } from '../registrar-hunt/asap-world.ts';
import { testElement } from './test-element.ts';

describe.each([
  { listen: '0.0.0.0', same: '10.0.0.1', other: 'fd00::1' },
  { listen: 'fd00::7', same: 'fd00::1', other: '10.0.0.1' },
])('an element at $listen whose registrar has both IP versions', (addresses) => {
  function start(seed = 1) {
    const world = new AsapWorld(seed);
    const [same, other] = [
      new FakeRegistrar(world, addresses.same),
      new FakeRegistrar(world, addresses.other),
    ];
    other.answer = reject(CauseCode.invalidValues);
    world.names.set('registrar', [same.address, other.address]);
    const { engine, told } = testElement(world, [], {
      registrars: ['registrar'],
      userTransport: transportOf(addresses.listen, 7),
    });
    engine.start();
    return { world, same, other, engine, told };
  }

  it.each([1, 2, 3, 4, 5, 6])('registers only over its own version (seed %i)', (seed) => {
    const { world, other, engine } = start(seed);
    world.clock.runFor(1_000);
    expect(engine.state.phase).toBe('registered');
    expect(other.received).toEqual([]);
  });

  it('tries its own version again if the other one has answered first', () => {
    const { world, same, other, engine, told } = start();
    same.kill();
    world.until(() => other.received.length > 0);
    same.listen();
    world.clock.runFor(1_000);
    expect(engine.state.phase).toBe('registered');
    expect(told()).not.toContain('rejected');
  });

  it('uses the other version if that is accepted', () => {
    const { world, same, other, engine } = start();
    same.kill('machine');
    other.answer = grant;
    world.clock.runFor(400);
    expect(engine.state).toMatchObject({ phase: 'registered', home: other.transport });
  });

  it('reports the rejection if its own version stays unreachable', () => {
    const { world, same, engine } = start();
    same.kill('machine');
    world.clock.runFor(5_000);
    expect(engine.state.phase).toBe('rejected');
  });
});
