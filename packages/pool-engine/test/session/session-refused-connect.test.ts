import { describe, expect, it } from 'vitest';
import type { ElementConnector } from '../../src/session/search/element-connection.ts';
import { elementAddress } from './support/messages.ts';
import { SessionWorld } from './support/session-world.ts';

/** Elements 1 to `count`, which the policy selects in that order. A round trip takes 10 ms. */
function poolOf(count: number, transport: 'sctp' | 'ordered') {
  const world = new SessionWorld(1, transport);
  const elements = Array.from({ length: count }, (_, index) => world.startElement(index + 1));
  return { world, elements };
}

describe('an element whose machine refuses the connection over SCTP', () => {
  it.each([1, 3])('delays a session by round trips only, if there are %i, and is reported later', (dead) => {
    const { world, elements } = poolOf(dead + 2, 'sctp');
    const deadIds = Array.from({ length: dead }, (_, index) => index + 1);
    for (const elementId of deadIds) world.kill(elementId);
    const { user } = world.openSession();
    world.clock.runFor(45 * dead + 25);
    expect([user.events, world.reports]).toEqual([[`open ${dead + 1}`], []]);
    world.clock.runFor(1_000);
    expect([user.events, world.reports]).toEqual([[`open ${dead + 1}`], deadIds]);
    expect(elements.at(-1)?.sessions).toEqual([]);
  });

  it('is reported by a session that ends before the attempt does', () => {
    const { world } = poolOf(2, 'sctp');
    world.kill(1);
    const { session } = world.openSession();
    world.clock.runFor(70);
    session.abort();
    world.clock.runFor(10);
    expect(world.reports).toEqual([1]);
    world.clock.runFor(1_000);
    expect(world.reports).toEqual([1]);
  });

  it('is tried again if it is the only one', () => {
    const { world } = poolOf(1, 'sctp');
    world.kill(1);
    const { user } = world.openSession();
    world.clock.runFor(400);
    world.startElement(1);
    world.clock.runFor(5_000);
    expect([user.events, world.reports]).toEqual([['open 1'], [1]]);
  });
});

describe('a first choice that starts just after its machine has refused the connection', () => {
  function openWithFirstChoiceAt(oneWayMs: number) {
    const { world, elements } = poolOf(2, 'ordered');
    world.network.setDelay('10.0.0.200', elementAddress(1), { minMs: oneWayMs, maxMs: oneWayMs });
    const { host, connectElement: connect } = world.sessionOptions;
    const connectElement: ElementConnector = (remote, handler) => {
      const association = connect(remote, handler);
      if (remote.addresses[0] !== elementAddress(1)) return association;
      const answeredAtMs = host.nowMs() + 2 * oneWayMs;
      host.setTimer(1, () => handler.onConnectRefused?.());
      return Object.defineProperty(association, 'wasRefused', { get: () => host.nowMs() < answeredAtMs });
    };
    const { user } = world.openSession({ connectElement });
    world.clock.runFor(1_000);
    return { events: user.events, reports: world.reports, elements };
  }

  it('gets the session if it is as near as the second', () => {
    expect(openWithFirstChoiceAt(5)).toMatchObject({ events: ['open 1'], reports: [] });
  });

  it('is not reported if the second is faster, and keeps no connection', () => {
    const { events, reports, elements } = openWithFirstChoiceAt(100);
    expect([events, reports]).toEqual([['open 2'], []]);
    expect(elements[0]?.sessions.map((session) => session.events.at(-1))).toEqual([
      expect.stringContaining('down: aborted'),
    ]);
  });
});
