import { expect, test } from 'vitest';
import { response } from '../pool-user/test-user.ts';
import { AsapWorld, element, FakeRegistrar, grant } from '../registrar-hunt/asap-world.ts';
import { testElement } from './test-element.ts';

/** Drains a registered element. Its registrar answers resolutions with these fields. */
function drainAt(fields: { readonly preferredCount?: number }) {
  const world = new AsapWorld();
  const registrar = new FakeRegistrar(world, 'a');
  registrar.answer = (message) =>
    message.type === 'handle-resolution' ? [response([element(77)], fields)] : grant(message);
  const { engine, host } = testElement(world, [registrar]);
  engine.start();
  world.until(() => engine.state.phase === 'registered');
  engine.describe({ labels: {}, state: 'drained' });
  world.clock.runFor(3_000);
  return {
    phase: engine.state.phase,
    hasLeft: registrar.got('deregistration').length > 0,
    hasWarned: host.logged.includes('the registrar knows no drain'),
  };
}

test('a drained element stays registered at a registrar that understands selectors', () => {
  expect(drainAt({ preferredCount: 0 })).toEqual({ phase: 'registered', hasLeft: false, hasWarned: false });
});

test('a drained element leaves a registrar that ignores selectors, since that would select it', () => {
  expect(drainAt({})).toEqual({ phase: 'drained', hasLeft: true, hasWarned: true });
});
