import { textBytes } from '@rserpool/wire';
import { describe, expect, it } from 'vitest';
import type { Association, Message } from '../../src/port/association.ts';
import { commitNoticeMessage } from '../../src/session/commits/commit-message.ts';
import { CommitSessionEngine } from '../../src/session/commits/commit-session-engine.ts';
import type { CommitSessionOptions, SavedSession } from '../../src/session/commits/commit-session-engine.ts';
import { ServedCommitSession } from '../../src/session/commits/served-commit-session.ts';
import type { CookieSeal } from '../../src/session/cookies/cookie-seal.ts';
import { resealedCookie } from '../../src/session/cookies/resealed-cookie.ts';
import type { ServedSessionOptions } from '../../src/session/served-session-options.ts';
import { noticeMessage } from '../../src/session/session-notices.ts';
import { control, message, pool, textOf } from './support/messages.ts';
import { SessionWorld } from './support/session-world.ts';
import { testSeal } from './support/test-seal.ts';
import { UserRecorder } from './support/user-recorder.ts';

const ignore = (): void => undefined;
const decoded = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** The first id seals. */
function sealWith(ids: readonly [number, ...number[]], wallClockMs = () => 0): CookieSeal {
  const keys = new Map(ids.map((id) => [id, new Uint8Array(32).fill(id)]));
  return testSeal('', { keys, sealingKeyId: ids[0], wallClockMs });
}

function changingSeal(current: () => CookieSeal): CookieSeal {
  return { current, seal: (...all) => current().seal(...all), open: (...all) => current().open(...all) };
}

const cookieOf = (state: string, seal = sealWith([1])): Uint8Array =>
  seal.seal(textBytes(state), pool, { sessionId: 7n, sequence: 3 });

function stateIn({ cookie }: SavedSession, seal = sealWith([1])): string {
  const opened = cookie && seal.open(cookie, pool);
  if (opened === undefined) return '';
  return opened.ok ? decoded(opened.state) : opened.reason;
}

interface ServerOptions extends Partial<ServedSessionOptions> {
  /** Default: appends the message to the state, and commits it. */
  readonly onMessage?: (served: ServedCommitSession, association: Association) => void;
}

function startServer(world: SessionWorld, elementId: number, { onMessage, ...more }: ServerOptions = {}) {
  const sessions: ServedCommitSession[] = [];
  const received: string[] = [];
  const node = world.startRawElement(elementId, (association) => {
    let state = '';
    const options = { host: node.host('element'), poolHandle: pool, seal: sealWith([1]), resumable: true };
    const served: ServedCommitSession = new ServedCommitSession(
      association,
      { ...options, ...more },
      {
        onState: (restored) => (state = decoded(restored)),
        onMessage: (each) => {
          received.push(textOf(each));
          state += textOf(each);
          if (onMessage === undefined) served.commit(1, { state: textBytes(state) });
          else onMessage(served, association);
        },
        onNewSession: ignore,
        onMessagesEnded: ignore,
        onStateRefused: ignore,
        onSealFailed: ignore,
        onCloseAcknowledged: ignore,
        onWritable: ignore,
        onDown: ignore,
      },
    );
    sessions.push(served);
    return served;
  });
  return { sessions, received };
}

function open(world: SessionWorld, options: Partial<CommitSessionOptions> = {}) {
  const user = new UserRecorder();
  const session = new CommitSessionEngine({ ...world.sessionOptions, ...options }, user);
  session.open();
  return { session, user };
}

const refusalsIn = (world: SessionWorld): number => world.log.split('state refused').length - 1;

describe('a saved session', () => {
  it('matches its position at every moment and in every callback, through failovers', () => {
    const world = new SessionWorld();
    for (const elementId of [1, 2, 3]) startServer(world, elementId);
    const { session, user } = open(world);
    const text = 'abcdefghijklmnopqrstuvwxyz';
    const positions = new Set<unknown>();
    const check = (): void => {
      const { saved } = session;
      positions.add(saved.position);
      expect(stateIn(saved)).toBe(text.slice(0, Number(saved.position ?? 0)));
    };
    user.onEvent = check;
    for (let atMs = 0; atMs < 1_000; atMs++) {
      const index = atMs / 4;
      if (Number.isInteger(index) && index < text.length)
        session.send({ ...message(text.charAt(index)), position: index + 1 });
      if (atMs === 42) world.kill(1);
      if (atMs === 95) session.failover();
      if (atMs === 500) session.abort();
      world.clock.runFor(1);
      check();
    }
    expect([positions.size, session.state.failovers, session.state.phase]).toEqual([27, 2, 'closed']);
  });

  it('does not take the position of a withdrawn request, and keeps it through a message without one', () => {
    const world = new SessionWorld();
    startServer(world, 1);
    const { session } = open(world);
    session.send({ ...message('a'), position: 1 });
    world.clock.runFor(100);
    const request = { ...message('b'), position: 2 };
    session.request({ message: request, onReply: ignore, onSendError: ignore })();
    session.send(message('c'));
    world.clock.runFor(5_000);
    expect([stateIn(session.saved), session.position]).toEqual(['ac', 1]);
  });

  it('sends no message before a resumable server has accepted its state', () => {
    const world = new SessionWorld();
    const servers = [{ resumable: false }, { seal: sealWith([2]) }, {}].map((options, index) =>
      startServer(world, index + 1, options),
    );
    const { session, user } = open(world, { saved: { cookie: cookieOf('a'), position: 1 } });
    session.send({ ...message('b'), position: 2 });
    expect([stateIn(session.saved), session.position]).toEqual(['a', 1]);
    world.clock.runFor(1_000);
    expect(user.events).toEqual(['open 3', 'cookie 74']);
    expect(servers.map(({ received }) => received)).toEqual([[], [], ['b']]);
    expect([stateIn(session.saved), session.position, session.isStateRefused]).toEqual(['ab', 2, false]);
    expect(world.reports).toEqual([]);
  });

  it('counts as refused although the last server only lacks the option, and warns once', () => {
    const world = new SessionWorld();
    startServer(world, 1, { seal: sealWith([2]) });
    startServer(world, 2, { resumable: false });
    const { session, user } = open(world, { saved: { cookie: cookieOf('a'), position: 1 } });
    world.clock.runFor(60_000);
    expect([user.events, session.isStateRefused, refusalsIn(world)]).toEqual([
      ['ended: state-refused'],
      true,
      1,
    ]);
  });

  it('needs a resumable server also without a state', () => {
    const world = new SessionWorld();
    startServer(world, 1, { resumable: false });
    const { session, user } = open(world, { saved: { cookie: undefined, position: 5 } });
    world.clock.runFor(100);
    expect(session.problem).toMatch(/'resumable: true'/);
    startServer(world, 2);
    world.clock.runFor(1_000);
    expect([user.events, session.position]).toEqual([['open 2'], 5]);
  });

  it.each<[string, Message[]]>([
    ['never confirms it', []],
    [
      'commits a message that it has not got',
      [control(commitNoticeMessage({ type: 'commit', count: 1, hasCookie: false, hasReply: false }))],
    ],
  ])('leaves a server that %s', (_name, answer) => {
    const world = new SessionWorld();
    const welcome = noticeMessage({
      type: 'welcome',
      poolHandle: pool,
      elementId: 1,
      commits: true,
      resumable: true,
    });
    const answers = [[control(welcome)], answer];
    world.startRawElement(1, (association) => ({
      onMessage: () => answers.shift()?.forEach((part) => association.send(part)),
      onUp: ignore,
      onWritable: ignore,
      onDown: ignore,
    }));
    startServer(world, 2);
    const { user } = open(world, { saved: { cookie: cookieOf('a'), position: 1 } });
    world.clock.runFor(6_000);
    expect(user.events).toEqual(['open 2']);
  });
});

describe('a new sealing key', () => {
  it('reaches an idle session at its next server, without an event or a new age', () => {
    const world = new SessionWorld();
    startServer(world, 1, { resumable: false });
    startServer(world, 2, { resumable: false, seal: sealWith([2, 1]) });
    const { session, user } = open(world);
    session.send(message('a'));
    world.clock.runFor(10_000);
    world.kill(1);
    world.clock.runFor(1_000);
    expect(stateIn(session.saved, sealWith([2]))).toBe('a');
    expect(user.events.filter((event) => event.startsWith('cookie'))).toHaveLength(1);
    expect(session.state.cookie?.ageMs).toBeGreaterThan(10_000);
  });

  it('reseals the state of the last commit, also while that is on its way', () => {
    const world = new SessionWorld();
    let seal = sealWith([1]);
    const { sessions, received } = startServer(world, 1, { seal: changingSeal(() => seal) });
    const { session } = open(world);
    session.send(message('a'));
    world.clock.runFor(100);
    session.send(message('b'));
    world.clock.runFor(6);
    expect([received, stateIn(session.saved)]).toEqual([['a', 'b'], 'a']);
    seal = sealWith([2, 1]);
    sessions[0]?.reseal();
    world.clock.runFor(100);
    expect([stateIn(session.saved, sealWith([2])), session.state.failovers]).toEqual(['ab', 0]);
  });

  it.each([
    ['a client whose key is current', { resumable: false }, 0],
    ['a client whose key is old', { resumable: false, seal: sealWith([2, 1]) }, 2],
  ] as const)('costs %s only the messages that it needs', (_name, options, extraCount) => {
    const world = new SessionWorld();
    startServer(world, 1, options);
    const hello = {
      type: 'hello',
      poolHandle: pool,
      elementId: 0,
      wantsReceipts: true,
      commits: true,
      hasCookie: true,
      acceptsEmptyCommits: true,
    } as const;
    let receivedCount = 0;
    const association = world.connectRaw(1, {
      onUp: () => {
        association.send(control(noticeMessage(hello)));
        association.send(control({ type: 'cookie-echo', cookie: cookieOf('a') }));
      },
      onMessage: () => receivedCount++,
      onWritable: ignore,
      onDown: ignore,
    });
    world.clock.runFor(1_000);
    expect(receivedCount).toBe(1 + extraCount);
  });

  it('keeps the session, sequence and date of a cookie, also if both keys have one id', () => {
    const [old, next] = [
      testSeal('old', { wallClockMs: () => 5 }),
      testSeal('new', { wallClockMs: () => 9 }),
    ];
    const both: CookieSeal = { ...changingSeal(() => next), open: (...all) => old.open(...all) };
    const resealed = resealedCookie(cookieOf('a', old), both, pool) ?? new Uint8Array(0);
    expect(next.open(resealed, pool)).toEqual({
      ok: true,
      state: textBytes('a'),
      origin: { sessionId: 7n, sequence: 3, issuedAtMs: 5 },
    });
    expect(resealedCookie(resealed, both, pool)).toBeUndefined();
  });
});

describe('the cause that a session names', () => {
  it.each<[string, NonNullable<ServerOptions['onMessage']>, RegExp]>([
    ['silence', ignore, /silent for 500 ms \(silenceTimeoutMs\)/],
    ['an exception', (served) => served.fail(), /'serve' has thrown/],
    ['an abort', (served) => served.abort(), /aborted or reset/],
  ])('is %s', (_name, onMessage, cause) => {
    const world = new SessionWorld();
    startServer(world, 1, { onMessage });
    const { session, user } = open(world, { silenceTimeoutMs: 500 });
    session.send(message('a'));
    world.clock.runFor(60_000);
    expect(user.events.at(-1)).toBe('ended: gave-up [a]');
    expect(session.problem).toMatch(cause);
    expect(session.problem).not.toMatch(/crash/);
  });

  it('is a lost connection', () => {
    const world = new SessionWorld();
    startServer(world, 1, { onMessage: ignore });
    const { session } = open(world, { maxDeliveryAttempts: 1 });
    session.send(message('a'));
    world.clock.runFor(100);
    world.cut(1);
    world.clock.runFor(600_000);
    expect(session.problem).toMatch(/connection was lost.*the network has dropped it/);
  });

  it('is a refused state, which it logs once until the next commit', () => {
    const world = new SessionWorld();
    startServer(world, 1);
    startServer(world, 2, { seal: sealWith([2]) });
    const { session } = open(world, { deadlineMs: 30_000 });
    session.send(message('a'));
    world.clock.runFor(100);
    world.kill(1);
    world.clock.runFor(60_000);
    expect([session.state.phase, refusalsIn(world), session.isStateRefused]).toEqual(['closed', 1, true]);
    expect(session.departureProblem).toMatch(/refused the session's state/);
  });

  it('is not taken for RSPLIB if the pool has agreed to commits before', () => {
    const world = new SessionWorld();
    startServer(world, 1);
    world.startRawElement(2, () => ({ onUp: ignore, onMessage: ignore, onWritable: ignore, onDown: ignore }));
    const { session } = open(world);
    world.clock.runFor(100);
    session.failover();
    world.clock.runFor(2_000);
    expect(session.problem).toMatch(/has not answered so far; it may be busy/);
  });
});
