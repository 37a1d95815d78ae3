import { describe, expect, it } from 'vitest';
import type { SessionEngineOptions } from '../../src/session/session-options.ts';
import { message } from './support/messages.ts';
import { echo, remembering } from './support/services.ts';
import { SessionWorld } from './support/session-world.ts';
import type { ElementOptions } from './support/session-world.ts';
import { testSeal } from './support/test-seal.ts';

const seal = testSeal();

/** The session has the state 'a' and the message 'b', and its pool's only element has another key. */
function refused(options: Partial<SessionEngineOptions> = {}, refuser: ElementOptions = {}) {
  const world = new SessionWorld();
  world.startElement(1, { seal, service: remembering });
  world.startElement(2, { seal: testSeal('another key'), ...refuser });
  const { session, user } = world.openSession(options);
  session.send(message('a'));
  world.clock.runFor(50);
  world.kill(1);
  world.registered.delete(1);
  session.send(message('b'));
  world.clock.runFor(100);
  return { world, session, user };
}

/** It saves a fresh state before the client's cookie has arrived. */
const greeting: ElementOptions = { service: { onAccept: (served) => served.sendCookie('fresh') } };

describe('a session whose state is refused', () => {
  it.each([
    [15_000, {}, {}],
    [15_000, {}, greeting],
    [60_000, { deadlineMs: 60_000 }, {}],
    [2_000, { deadlineMs: 2_000 }, greeting],
  ])('ends after %i ms with the options %o, and returns its messages', (limitMs, options, refuser) => {
    const { world, session, user } = refused(options, refuser);
    world.clock.runFor(limitMs - 200);
    expect(session.state.phase).not.toBe('closed');
    world.clock.runFor(300);
    expect(user.events.at(-1)).toBe('ended: state-refused [b]');
  });

  it.each([{}, greeting])('keeps it for an element that comes with the right key', (refuser) => {
    const { world, session } = refused({}, refuser);
    world.clock.runFor(3_000);
    const third = world.startElement(3, { seal, service: echo });
    world.clock.runFor(600_000);
    expect(third.sessions[0]?.events).toEqual(['state a #1', 'message b']);
    expect([session.state.phase, session.isStateRefused]).toEqual(['open', false]);
  });

  it('gets its full time again after an element has accepted the state in silence', () => {
    const { world, session } = refused();
    world.startElement(3, { seal });
    world.clock.runFor(600_000);
    world.kill(3);
    session.send(message('c'));
    world.clock.runFor(14_000);
    expect([session.state.phase === 'closed', session.isStateRefused]).toEqual([false, true]);
  });

  it('ends although the pool has become empty', () => {
    const { world, user } = refused();
    world.kill(2);
    world.registered.clear();
    world.clock.runFor(15_000);
    expect(user.events.at(-1)).toBe('ended: state-refused [b]');
  });
});
