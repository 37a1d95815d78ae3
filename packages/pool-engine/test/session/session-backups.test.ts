import { describe, expect, it } from 'vitest';
import { elementAddress } from './support/messages.ts';
import { SessionWorld } from './support/session-world.ts';

/** Elements 1 to `count`, which the policy selects in that order. Each greets its sessions. */
function poolOf(count: number) {
  const world = new SessionWorld();
  const elements = Array.from({ length: count }, (_, index) =>
    world.startElement(index + 1, { service: { onAccept: (served) => served.reply('hello') } }),
  );
  const slowDown = (elementId: number, oneWayMs: number): void =>
    world.network.setDelay('10.0.0.200', elementAddress(elementId), { minMs: oneWayMs, maxMs: oneWayMs });
  return { world, elements, slowDown };
}

describe('a search whose time is nearly over', () => {
  it.each([1, 2, 5])('reaches a healthy element behind %i silent ones, with its greeting', (silent) => {
    const { world, elements } = poolOf(silent + 2);
    for (let elementId = 1; elementId <= silent; elementId++) world.cut(elementId);
    const { user } = world.openSession({ deadlineMs: 5_000 });
    world.clock.runFor(5_050);
    expect(user.events).toEqual([`open ${silent + 1}`, 'message hello']);
    expect(elements.at(-1)?.sessions).toEqual([]);
    expect(world.reports).toEqual([1]);
  });

  it('uses a backup when the application stops waiting', () => {
    const { world } = poolOf(2);
    world.cut(1);
    const { session, user } = world.openSession({ openTimeoutMs: 1_000 });
    world.clock.runFor(1_000);
    expect(user.events).toEqual([]);
    session.useBackup();
    expect(user.events).toEqual(['open 2']);
    expect(world.reports).toEqual([]); // one second does not show that it has failed
  });

  it.each([100, 1_400, 2_450])('lets a first choice win that is %i ms away', (oneWayMs) => {
    const { world, elements, slowDown } = poolOf(2);
    slowDown(1, oneWayMs);
    const { user } = world.openSession({ deadlineMs: 5_000 });
    world.clock.runFor(5_050);
    expect(user.events[0]).toBe('open 1');
    expect(world.reports).toEqual([]);
    expect(elements[1]?.sessions.map(({ events }) => events)).toEqual(
      oneWayMs > 1_500 ? [['down: aborted [hello]']] : [],
    );
  });

  it('prefers a slow second choice to a quick third one', () => {
    const { world, slowDown } = poolOf(3);
    world.cut(1);
    slowDown(2, 700);
    const { user } = world.openSession({ deadlineMs: 5_000 });
    world.clock.runFor(5_050);
    expect(user.events[0]).toBe('open 2');
  });

  it('replaces a backup that dies while it waits', () => {
    const { world } = poolOf(3);
    world.cut(1);
    const { user } = world.openSession({ deadlineMs: 5_000 });
    world.clock.runFor(3_500);
    world.kill(2);
    world.clock.runFor(1_550);
    expect(user.events[0]).toBe('open 3');
  });

  it('tries one element at a time without a limit, also after the session has opened', () => {
    const { world, elements } = poolOf(3);
    const { user } = world.openSession({ openTimeoutMs: 5_000 });
    world.clock.runFor(100);
    world.cut(2);
    world.kill(1);
    world.clock.runFor(4_900);
    expect(elements[2]?.sessions).toEqual([]);
    world.clock.runFor(300);
    expect(elements[2]?.sessions).toHaveLength(1);
    expect(user.events.at(-1)).toBe('message hello');
  });
});
