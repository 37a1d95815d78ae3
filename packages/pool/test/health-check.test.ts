import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { VirtualClock } from '@rserpool/virtual-network';
import { expect, onTestFinished, test } from 'vitest';
import { NodeHost, silent } from '../src/index.ts';
import { healthChanges } from '../src/pool-element/health-check.ts';
import { never } from '../src/waiting.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

type Answer = () => Promise<true | string>;
const pass: Answer = () => Promise.resolve(true);
const no: Answer = () => Promise.resolve('it said no');
const throws: Answer = () => Promise.reject(new Error('no database'));
const timedOut = 'its health check has not answered within 5000 ms';

/** Runs checks with the default settings in virtual time, each after its delay. The last one repeats. */
async function timeline(forS: number, ...checks: (Answer | [afterS: number, Answer])[]) {
  const clock = new VirtualClock(1);
  const host = Object.assign(new NodeHost(silent), {
    setTimer: (delayMs: number, onExpiry: () => void) => clock.setTimer(delayMs, onExpiry),
  });
  const startsS: number[] = [];
  const changes: string[] = [];
  async function check(): Promise<true | string> {
    const next = checks[startsS.push(clock.nowMs / 1_000) - 1] ?? checks.at(-1) ?? pass;
    if (!Array.isArray(next)) return next();
    await new Promise<void>((resolve) => host.setTimer(next[0] * 1_000, resolve));
    return next[1]();
  }
  const finished = new AbortController();
  async function follow(): Promise<void> {
    for await (const health of healthChanges({ check, host, signal: finished.signal }, {}))
      changes.push(
        `${clock.nowMs / 1_000} s: ${'reason' in health ? `${health.state}, ${health.reason}` : health.state}`,
      );
  }
  const following = follow();
  for (let second = 0; second <= forS; second++) {
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    if (second < forS) clock.runFor(1_000);
  }
  finished.abort();
  await following;
  return { changes, startsS };
}

test.each([
  ['says no', no, 'it said no'],
  ['throws', throws, 'no database'],
])('a check that %s twice in a row makes a server sick, until one passes', async (_how, fail, reason) => {
  const { changes } = await timeline(8, pass, fail, pass, fail, fail, fail, pass);
  expect(changes).toEqual(['0 s: healthy', `4 s: sick, ${reason}`, '6 s: healthy']);
});

test.each([
  ['passes', pass],
  ['throws', throws],
])('a check that %s late makes a server slow, and no other starts meanwhile', async (_how, answer) => {
  expect(await timeline(19, pass, [17, answer], pass)).toEqual({
    changes: ['0 s: healthy', `11 s: slow, ${timedOut}`, '19 s: healthy'],
    startsS: [0, 1, 19],
  });
});

test('a late no makes a server sick, and timeouts do not end that', async () => {
  const { changes } = await timeline(60, pass, [7, no], [7, no], never);
  expect(changes).toEqual(['0 s: healthy', `14 s: slow, ${timedOut}`, '16 s: sick, it said no']);
});

test('a starting server becomes a last resort once a check has passed, however late', async () => {
  const { changes } = await timeline(30, [7, pass]);
  expect(changes).toEqual([`5 s: sick, ${timedOut}`, `7 s: slow, ${timedOut}`]);
});

test('checks that never end are replaced more and more rarely, so the server can recover', async () => {
  expect(await timeline(185, pass, never, never, never, never, pass)).toEqual({
    changes: ['0 s: healthy', `11 s: slow, ${timedOut}`, '185 s: healthy'],
    startsS: [0, 1, 22, 63, 124, 185],
  });
});

test('the sessions of a sick server move to another one', async () => {
  const registrars = [await startRegistrar()];
  let isHealthy = true;
  await startElement(registrars, {
    serve: echo('first'),
    healthy: () => isHealthy,
    healthCheckIntervalMs: 5,
    drainTimeoutMs: 50,
    log: silent,
  });
  const session = await newUser(registrars).openSession('TestPool', { commits: false });
  expect(await ask(session, 'a')).toBe('first:a');
  await startElement(registrars, { serve: echo('second') });
  isHealthy = false;
  await once(session, 'failover');
  expect(await ask(session, 'b')).toBe('second:b');
});

/** Replaces the test runner's listeners until the test ends. Node raises an unhandled rejection as an uncaught exception. */
function nextUncaughtError(): Promise<unknown> {
  const emitter: NodeJS.EventEmitter = process;
  return new Promise((resolve) => {
    for (const event of ['uncaughtException', 'unhandledRejection']) {
      const listeners = emitter.listeners(event) as (() => void)[];
      emitter.removeAllListeners(event).on(event, resolve);
      onTestFinished(() => {
        emitter.off(event, resolve);
        for (const listener of listeners) emitter.on(event, listener);
      });
    }
  });
}

test.each([
  ['event', 'falls sick'],
  ['health', 'falls sick'],
  ['health', 'recovers'],
] as const)("the error of a listener for '%s' is uncaught when a server %s", async (event, change) => {
  let isHealthy = true;
  const element = await startElement([await startRegistrar()], {
    serve: never,
    healthy: () => isHealthy,
    healthCheckIntervalMs: 5,
    healthCheckTimeoutMs: 60_000,
    log: silent,
  });
  if (change === 'recovers') {
    isHealthy = false;
    await once(element, 'health');
  }
  const bug = new Error('a bug in the listener');
  const uncaught = nextUncaughtError();
  element.once(event, () => {
    throw bug;
  });
  isHealthy = !isHealthy;
  expect(await uncaught).toBe(bug);
});
