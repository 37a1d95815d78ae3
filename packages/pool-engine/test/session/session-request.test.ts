import { describe, expect, it } from 'vitest';
import type { SessionEngineOptions } from '../../src/session/session-options.ts';
import { message, textOf } from './support/messages.ts';
import type { Service } from './support/served-recorder.ts';
import { echo, rejecting } from './support/services.ts';
import { SessionWorld } from './support/session-world.ts';

/** Does not answer by itself: the test does. */
const silent: Service = {};

/** An element for each service, and a session whose replies are written down as `question -> reply`. */
function asking(services: readonly Service[], options: Partial<SessionEngineOptions> = {}) {
  const world = new SessionWorld();
  const elements = services.map((service, index) => world.startElement(index + 1, { service }));
  const { session, user } = world.openSession(options);
  const replies: string[] = [];
  const ask = (text: string): (() => void) =>
    session.request({
      message: message(text),
      onReply: (reply) => replies.push(`${text} -> ${reply === undefined ? 'given up' : textOf(reply)}`),
    });
  return { world, elements, session, user, replies, ask };
}

describe('a request', () => {
  it('waits until the ones before it are answered, so that each gets its own reply', () => {
    const { world, elements, user, replies, ask } = asking([silent]);
    ask('a');
    ask('b');
    world.clock.runFor(100);
    const served = elements[0]?.sessions[0];
    expect(served?.events).toEqual(['message a']);
    served?.reply('one');
    world.clock.runFor(100);
    expect(served?.events).toEqual(['message a', 'message b']);
    served?.reply('two');
    served?.reply('three');
    world.clock.runFor(100);
    expect(replies).toEqual(['a -> one', 'b -> two']);
    expect(user.events).toEqual(['open 1', 'message three']); // nobody has asked for it
  });

  it('goes to the next element when its element dies, acknowledged or not', () => {
    const { world, user, replies, ask } = asking([silent, echo]);
    ask('a');
    ask('b');
    world.clock.runFor(100);
    world.kill(1);
    world.clock.runFor(100);
    expect(user.events).toEqual(['open 1', 'left 1: lost', 'resumed at 2']);
    expect(replies).toEqual(['a -> re a', 'b -> re b']);
  });

  it.each([true, false])('is sent once to each element, with resend: %s', (resend) => {
    const { world, elements, session, user, replies, ask } = asking([rejecting, silent, echo], { resend });
    ask('a');
    world.clock.runFor(100);
    world.kill(2);
    session.send(message('b')); // neither is acknowledged
    world.clock.runFor(100);
    expect(user.events).toContain(resend ? 'left 2: lost' : 'left 2: lost [b]');
    expect(elements[2]?.sessions[0]?.events).toEqual(resend ? ['message b', 'message a'] : ['message a']);
    expect(replies).toEqual([resend ? 'a -> re b' : 'a -> re a']); // why send and request do not mix
  });

  it('that every element fails on is given up, and the next one has its turn', () => {
    const { world, session, user, replies, ask } = asking([silent, silent, silent, echo], {
      maxDeliveryAttempts: 3,
    });
    ask('poison');
    ask('b');
    for (const elementId of [1, 2, 3]) {
      world.clock.runFor(2_100); // the pause after the second loss
      expect(session.state.element?.elementId).toBe(elementId);
      world.kill(elementId);
    }
    world.clock.runFor(100);
    expect(replies).toEqual(['poison -> given up', 'b -> re b']);
    expect(user.events.at(-1)).toBe('resumed at 4');
  });

  it('has the silence of its element noticed', () => {
    const { world, user, replies, ask } = asking([silent, echo], { silenceTimeoutMs: 1_000 });
    world.clock.runFor(5_000);
    ask('a');
    world.clock.runFor(1_350);
    expect(user.events).toEqual(['open 1', 'left 1: silent', 'resumed at 2']);
    world.clock.runFor(5_000);
    expect(replies).toEqual(['a -> re a']);
    expect(user.events).toHaveLength(3); // nothing is awaited any more
  });
});

describe('a request that is cancelled', () => {
  it('leaves the element that has it, so that its late reply cannot be taken for the next one', () => {
    const { world, elements, user, replies, ask } = asking([silent, echo], { resend: true });
    const cancel = ask('a');
    ask('b');
    world.clock.runFor(100);
    elements[0]?.sessions[0]?.reply('late'); // on its way
    cancel();
    world.clock.runFor(100);
    expect(user.events).toEqual(['open 1', 'left 1: requested', 'resumed at 2']);
    expect(elements[1]?.sessions[0]?.events).toEqual(['message b']);
    expect(replies).toEqual(['b -> re b']);
    expect(world.reports).toEqual([]); // it is slow, not dead
  });

  it('before its turn disturbs nobody', () => {
    const { world, elements, user, replies, ask } = asking([echo]);
    const cancels = ['a', 'b', 'c'].map(ask);
    cancels[1]?.();
    world.clock.runFor(100);
    cancels[2]?.(); // it is answered
    world.clock.runFor(100);
    expect(elements[0]?.sessions[0]?.events).toEqual(['message a', 'message c']);
    expect(replies).toEqual(['a -> re a', 'c -> re c']);
    expect(user.events).toEqual(['open 1']);
  });
});
