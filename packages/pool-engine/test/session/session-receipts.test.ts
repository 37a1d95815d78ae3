import { poolHandle } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import type { Association } from '../../src/port/association.ts';
import { OrderedSender } from '../../src/session/plain/ordered-sender.ts';
import { SentMessages } from '../../src/session/plain/sent-messages.ts';
import { sessionDefaults } from '../../src/session/session-options.ts';
import { controlBytes, elementParameter, elementTransport, message } from './support/messages.ts';
import { echo } from './support/services.ts';
import { SessionWorld } from './support/session-world.ts';

const otherPool = poolHandle('OtherPool');

describe('an element of another pool at a listed address', () => {
  it.each([
    ['waits for a message', echo],
    ['sends first', { onAccept: (served) => served.reply('greeting') } satisfies typeof echo],
  ])('that %s exchanges nothing with the session', (_what, service) => {
    const world = new SessionWorld();
    const stranger = world.startElement(1, { poolHandle: otherPool, elementId: 1, service });
    world.startElement(2, { service: echo });
    const { session, user } = world.openSession();
    session.send(message('a'));
    world.clock.runFor(200);
    expect(user.events).toEqual(['open 1', 'writable', 'left 1: rejected', 'resumed at 2', 'message re a']);
    expect(stranger.sessions[0]?.events).not.toContain('message a');
    expect(world.reports).toEqual([1]);
  });

  it('gets the session if a business card has recommended it', () => {
    const world = new SessionWorld();
    world.startElement(1, { businessCard: [elementParameter(2)] });
    world.startElement(2, { poolHandle: otherPool, elementId: 2, service: echo });
    const { session, user } = world.openSession();
    world.clock.runFor(50);
    session.failover();
    session.send(message('a'));
    world.clock.runFor(200);
    expect(user.events.at(-1)).toBe('message re a');
  });
});

it('receipts do not hide an element that reads and never answers', () => {
  const world = new SessionWorld();
  world.startElement(1);
  const { session, user } = world.openSession({ silenceTimeoutMs: 1_000 });
  session.awaitReply(true);
  for (let count = 0; count < 15; count++) {
    session.send({ ...message('a'), data: new Uint8Array(12_000) });
    world.clock.runFor(100);
  }
  expect(user.events.join()).toContain('left 1: silent');
});

it('counts the rejected messages that it no longer has', () => {
  const world = new SessionWorld();
  const first = world.startElement(1);
  const next = world.startElement(2);
  const { session, user } = world.openSession({ resend: true });
  for (let count = 0; count < 200; count++) {
    world.clock.runFor(20);
    session.send({ ...message('a'), data: new Uint8Array(10_000).fill(97) });
  }
  first.sessions[0]?.session.reject();
  world.clock.runFor(1_000);
  expect(user.resumed?.lostCount).toBeGreaterThan(100);
  expect(Number(user.resumed?.lostCount) + Number(next.sessions[0]?.events.length)).toBe(200);
  expect(world.log).toContain('messages lost');
});

describe('the messages that a session keeps', () => {
  const association = { remote: elementTransport(1), unreadBytes: 0 } as Association;
  const row = { ...message('a'), data: new Uint8Array(100_000) };

  it.each([
    ['an element without receipts that has answered', false, true, 0, 0],
    ['an element without receipts', false, false, 0, 10],
    ['an element that reads nothing', true, true, 0, 167],
    ['an element that has read nearly all', true, true, 297, 3],
  ])('are bounded for %s', (_what, sendsReceipts, answers, readCount, keptCount) => {
    const sent = new SentMessages(association, sessionDefaults);
    if (sendsReceipts) sent.onWelcome();
    if (answers) sent.onAnswer();
    for (let count = 0; count < 300; count++) sent.add(row);
    sent.onReceipt(new Map([[0, readCount]]));
    const { messages, lostCount } = sent.takeUnread(new Map());
    expect([messages.length, lostCount]).toEqual([keptCount, 300 - keptCount]);
  });

  it.each([
    [160, 160],
    [300, 10],
  ])('of %i that were sent before any welcome are %i', (sentCount, keptCount) => {
    const sent = new SentMessages(association, sessionDefaults);
    sent.onHello();
    for (let count = 0; count < sentCount; count++) sent.add(row);
    const { messages, lostCount } = sent.takeUnread(new Map());
    expect([messages.length, lostCount]).toEqual([keptCount, sentCount - keptCount]);
  });
});

describe('a fence', () => {
  /** @param steps stream numbers for messages, and `c` for a cookie */
  function sentFor(steps: string): string {
    const sent: string[] = [];
    const sender = new OrderedSender({
      remote: elementTransport(1),
      fence: () => sent.push('|'),
      send: ({ streamId, payloadProtocolId }) =>
        sent.push(`${payloadProtocolId === 11 ? 'c' : ''}${streamId}`) > 0,
    });
    for (const step of steps.split(' '))
      if (step === 'c') sender.sendInOrder(controlBytes(Uint8Array.of(1)));
      else sender.send(message('a', Number(step)));
    return sent.join(' ');
  }

  it.each([
    ['is never needed on stream 0', 'c 0 c 0', 'c0 0 c0 0'],
    ['is never needed without cookies', '0 1 2 1', '0 1 2 1'],
    ['is needed once on another stream', 'c 1 c 1 c 1', 'c0 | 1 c1 1 c1 1'],
    ['stands on both sides of a cookie between several streams', '1 2 c 1', '1 2 | c2 | 1'],
  ])('%s', (_what, steps, expected) => {
    expect(sentFor(steps)).toBe(expected);
  });
});
