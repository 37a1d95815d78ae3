import { textBytes } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import type { Association, Message } from '../../src/port/association.ts';
import { commitNoticeMessage } from '../../src/session/commits/commit-message.ts';
import { CommitSessionEngine } from '../../src/session/commits/commit-session-engine.ts';
import type { CommitSessionOptions } from '../../src/session/commits/commit-session-engine.ts';
import { ServedCommitSession } from '../../src/session/commits/served-commit-session.ts';
import { plainCookies } from '../../src/session/cookies/cookie-seal.ts';
import { control, controlBytes, message, pool, shown, textOf } from './support/messages.ts';
import { SessionWorld } from './support/session-world.ts';
import { UserRecorder } from './support/user-recorder.ts';

type Service = (served: ServedCommitSession, association: Association) => void;

const ignore = (): void => undefined;
const commitEach: Service = (served) => served.commit(1, {});
const notice = (count: number, hasCookie: boolean, hasReply: boolean): Message =>
  control(commitNoticeMessage({ type: 'commit', count, hasCookie, hasReply }));
const cookie = control({ type: 'cookie', cookie: textBytes('saved') });

/** @returns what the server's application has got */
function startServer(world: SessionWorld, elementId: number, onMessage: Service): string[] {
  const events: string[] = [];
  const node = world.startRawElement(elementId, (association) => {
    const options = { host: node.host('element'), poolHandle: pool, seal: plainCookies };
    const served: ServedCommitSession = new ServedCommitSession(association, options, {
      onNewSession: () => events.push('(new)'),
      onState: () => events.push('(state)'),
      onMessage: (received) => {
        events.push(textOf(received));
        onMessage(served, association);
      },
      onMessagesEnded: () => events.push('(end)'),
      onStateRefused: ignore,
      onSealFailed: ignore,
      onCloseAcknowledged: ignore,
      onWritable: ignore,
      onDown: ignore,
    });
    return served;
  });
  return events;
}

/** Opens a session, and sends the message 'a'. */
function open(world: SessionWorld, options: Partial<CommitSessionOptions> = {}) {
  const user = new UserRecorder();
  const session = new CommitSessionEngine({ ...world.sessionOptions, ...options }, user);
  session.open();
  session.send(message('a'));
  return { session, user };
}

it.each<[string, Message[], string]>([
  ['lacks its cookie', [notice(1, true, false)], 'closed'],
  ['lacks its reply', [notice(1, true, true), cookie], 'closed'],
  ['has its reply first', [notice(1, true, true), message('reply'), cookie], 'misbehaved'],
  ['counts too many messages', [notice(2, true, false), cookie], 'misbehaved'],
  ['counts no message', [notice(0, true, false), cookie], 'misbehaved'],
  ['has no notice', [cookie], 'misbehaved'],
  ['follows a broken one', [controlBytes(Uint8Array.of(14, 0)), notice(1, false, false)], 'misbehaved'],
])('applies no part of a commit that %s', (_name, parts, reason) => {
  const world = new SessionWorld();
  startServer(world, 1, (_served, association) => {
    for (const part of parts) association.send(part);
    association.close();
  });
  const second = startServer(world, 2, commitEach);
  const { user } = open(world);
  world.clock.runFor(1_000);
  expect(user.events).toEqual(['open 1', `left 1: ${reason}`, 'resumed at 2']);
  expect(second).toEqual(['(new)', 'a']);
});

describe('a server that does not commit', () => {
  it('keeps its session while nobody waits, and is named as the cause after a close', () => {
    const world = new SessionWorld();
    const served = startServer(world, 1, ignore);
    const { session, user } = open(world, { maxDeliveryAttempts: 2 });
    world.clock.runFor(600_000);
    session.close();
    world.clock.runFor(29_000);
    expect(user.events).toEqual(['open 1']);
    world.clock.runFor(32_000);
    expect(user.events).toEqual([
      'open 1',
      'left 1: silent',
      'resumed at 1',
      'left 1: silent',
      'ended: gave-up [a]',
    ]);
    expect(served).toEqual(['(new)', 'a', '(end)', '(new)', 'a', '(end)']);
    expect(session.problem).toMatch(
      /message 1 of the session .1 bytes. has failed at 2 servers.*pass every message to session.commit/,
    );
    expect(world.reports).toEqual([]);
  });

  it.each([
    [{ silenceTimeoutMs: 500 }, []],
    [{ commitTimeoutMs: 500, maxQueuedBytes: 321 }, ['writable']],
  ])('is left with %o', (options, last) => {
    const world = new SessionWorld();
    startServer(world, 1, ignore);
    startServer(world, 2, commitEach);
    const { user } = open(world, options);
    world.clock.runFor(60_000);
    expect(user.events).toEqual(['open 1', 'left 1: silent', 'resumed at 2', ...last]);
  });

  it.each(['close', 'reject'] as const)('cannot prolong a close by calling %s', (method) => {
    const world = new SessionWorld();
    startServer(world, 1, (served) => served[method]());
    const { session, user } = open(world);
    session.close();
    world.clock.runFor(29_000);
    expect(session.state.phase).toBe('closing');
    world.clock.runFor(2_000);
    expect(user.events.at(-1)).toBe('ended: no-element [a]');
  });
});

it('counts failures only while the oldest uncommitted message stays the same', () => {
  const world = new SessionWorld();
  startServer(world, 1, (served) => {
    served.commit(1, {});
    served.fail();
  });
  const { session, user } = open(world, { maxDeliveryAttempts: 2 });
  for (const text of 'bcdefg') session.send(message(text));
  session.close();
  world.clock.runFor(10_000);
  expect([user.events.at(-1), session.state.failovers]).toEqual(['ended: closed', 6]);
});

it('waits during a close for a server that starts late', () => {
  const world = new SessionWorld();
  const { session, user } = open(world);
  session.close();
  world.clock.runFor(15_000);
  startServer(world, 1, commitEach);
  world.clock.runFor(15_000);
  expect(user.events).toEqual(['open 1', 'ended: closed']);
});

it('names unread replies as the cause, and does not blame the server', () => {
  const world = new SessionWorld();
  startServer(world, 1, commitEach);
  const { session, user } = open(world);
  session.pause();
  session.close();
  world.clock.runFor(31_000);
  expect(user.events).toEqual(['open 1', 'ended: no-element [a]']);
  expect(session.problem).toMatch(/unread replies/);
});

it('opens in time behind a dead host', () => {
  const world = new SessionWorld();
  for (const elementId of [1, 2]) startServer(world, elementId, commitEach);
  world.cut(1);
  const { user } = open(world, { openTimeoutMs: 5_000 });
  world.clock.runFor(4_999);
  expect(user.events).toEqual(['open 2']);
});

it('sends only a Hello to a server without a Welcome, and leaves after connectTimeoutMs', () => {
  const world = new SessionWorld();
  const received: Message[] = [];
  const onMessage = (each: Message) => received.push(each);
  world.startRawElement(1, () => ({ onUp: ignore, onMessage, onWritable: ignore, onDown: ignore }));
  startServer(world, 2, commitEach);
  const { session, user } = open(world, { connectTimeoutMs: 1_000 });
  world.clock.runFor(900);
  expect(session.problem).toMatch(/not agreed to 'commits'/);
  world.clock.runFor(200);
  expect([user.events, received.map(shown)]).toEqual([['open 2'], ['(hello)']]);
});

it.each([
  ['commits the job', 1, 'requested', ['c']],
  ['commits it in a batch', 2, 'requested', ['a', 'c']],
  ['hangs', 0, 'silent', ['a', 'c']],
])('withdraws a request behind a slow job when the server %s', (_name, count, reason, resent) => {
  const world = new SessionWorld();
  let first: ServedCommitSession | undefined;
  startServer(world, 1, (served) => (first = served));
  const second = startServer(world, 2, commitEach);
  const { session, user } = open(world);
  const withdraw = session.request({ message: message('b'), onReply: () => expect.unreachable() });
  session.send(message('c'));
  world.clock.runFor(1_000);
  withdraw();
  world.clock.runFor(20_000);
  expect(user.events).toEqual(['open 1']);
  if (count > 0) first?.commit(count, {});
  world.clock.runFor(11_000);
  expect(user.events).toEqual(['open 1', `left 1: ${reason}`, 'resumed at 2']);
  expect(second).toEqual(['(new)', ...resent]);
});

it('names a silent server as the cause at every moment, also while it leaves it', () => {
  const world = new SessionWorld();
  world.startRawElement(1, () => ({ onUp: ignore, onMessage: ignore, onWritable: ignore, onDown: ignore }));
  const { session } = open(world, { connectTimeoutMs: 1_000 });
  world.clock.runFor(100);
  world.clock.runUntil(() => session.problem === undefined, 20_000);
  expect(session.problem).toMatch(/is silent/);
});

describe("servers that ignore the Hello, as RSPLIB's do,", () => {
  const startDeafServer = (world: SessionWorld, elementId: number): unknown =>
    world.startRawElement(elementId, () => ({
      onUp: ignore,
      onMessage: ignore,
      onWritable: ignore,
      onDown: ignore,
    }));

  it('end a new session after 1.5 s for each, with the step in the cause', () => {
    const world = new SessionWorld(1, 'sctp');
    for (const elementId of [1, 2]) startDeafServer(world, elementId);
    const { session, user } = open(world);
    world.clock.runFor(2_900);
    expect(user.events).toEqual([]);
    world.clock.runFor(300);
    expect(user.events).toEqual(['ended: no-element [a]']);
    expect(session.problem).toMatch(/RSPLIB.*pass 'commits: false' to openSession/);
  });

  it('only delay a session in a pool that also has a server with commits', () => {
    const world = new SessionWorld(1, 'sctp');
    startDeafServer(world, 1);
    startServer(world, 2, commitEach);
    const { user } = open(world);
    world.clock.runFor(1_700);
    expect(user.events).toEqual(['open 2']);
  });
});

it.each([
  ['message', 1_000_000, 1],
  ['reply', 1, 1_000_000],
])('waits beyond commitTimeoutMs for a large %s that is still moving', (_name, upBytes, downBytes) => {
  const world = new SessionWorld(1, 'sctp');
  world.network.setDelay('10.0.0.200', '10.0.0.1', { minMs: 50, maxMs: 50 });
  startServer(world, 1, (served) => served.commit(1, { reply: message('x'.repeat(downBytes)) }));
  const { session, user } = open(world, { commitTimeoutMs: 400 });
  world.clock.runUntil(() => user.events.length > 0, 1_000);
  session.send(message('x'.repeat(upBytes)));
  session.close();
  world.clock.runFor(60_000);
  expect([user.events.at(-1), session.state.failovers]).toEqual(['ended: closed', 0]);
});
