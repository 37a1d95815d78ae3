// The rule for poison in sessions without commits.
import { expect, it } from 'vitest';
import type { ElementSelector } from '../../src/session/search/element-selector.ts';
import { message, textOf } from './support/messages.ts';
import type { Service } from './support/served-recorder.ts';
import { SessionWorld } from './support/session-world.ts';

/** Three elements that the message 'poison' kills, and that answer any other. The registrar notices a death at once. */
function started() {
  const world = new SessionWorld();
  const killed: number[] = [];
  const start = (elementId: number): void => {
    const service: Service = {
      onMessage: (served, text) => {
        if (text !== 'poison') return served.reply(text);
        killed.push(elementId);
        world.registered.delete(elementId);
        world.clock.setTimer(0, () => world.kill(elementId));
      },
    };
    world.startElement(elementId, { service });
  };
  for (const elementId of [1, 2, 3]) start(elementId);
  const selector: ElementSelector = {
    ...world.selector,
    listAll: (_pool, onResult) =>
      world.clock.setTimer(1, () =>
        onResult(
          Array.from(world.registered, ([elementId, userTransport]) => ({ elementId, userTransport })),
        ),
      ),
  };
  const { session } = world.openSession({ selector });
  const replies: string[] = [];
  const ask = (text: string) =>
    session.request({
      message: message(text),
      onReply: (reply) => replies.push(reply === undefined ? 'given up' : textOf(reply)),
    });
  return { world, session, killed, start, replies, ask };
}

it('a request that has killed two of three elements is given up, and the next one reaches the third', () => {
  const { world, session, killed, replies, ask } = started();
  ask('poison');
  ask('next');
  world.clock.runFor(15_000);
  expect([replies, session.lossProblem]).toEqual([
    [],
    expect.stringContaining('stays off server 0x00000003'),
  ]);
  world.clock.runFor(3_000);
  expect([killed, replies]).toEqual([
    [1, 2],
    ['given up', 'next'],
  ]);
});

it('it goes to elements that start late, but never to the spared one', () => {
  const { world, killed, start, replies, ask } = started();
  ask('poison');
  for (const elementId of [4, 5, 6, 7]) {
    world.clock.runFor(13_000);
    start(elementId);
  }
  expect([killed, replies]).toEqual([[1, 2, 4, 5, 6], ['given up']]);
});

it('the session is free again when that request is withdrawn', () => {
  const { world, killed, replies, ask } = started();
  const withdraw = ask('poison');
  ask('next');
  world.clock.runFor(300);
  withdraw('timeout');
  world.clock.runFor(100);
  expect([killed, replies]).toEqual([[1, 2], ['next']]);
});
