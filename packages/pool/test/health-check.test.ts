import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { NodeHost, silent } from '../src/index.ts';
import { sicknesses } from '../src/pool-element/health-check.ts';
import { never } from '../src/waiting.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

test.each<[string, () => unknown, string]>([
  ['returns false', () => false, 'it said no'],
  ['returns nothing', () => undefined, 'it said no'],
  ['rejects', () => Promise.reject(new Error('no database')), 'no database'],
  ['hangs', never, 'its health check has not answered within 1 ms'],
])('a check that %s twice in a row makes a server sick, until one passes', async (_how, fail, reason) => {
  const pass = () => true;
  const checks = [pass, fail, pass, fail, fail, fail, pass];
  const finished = new AbortController();
  let checkCount = 0;
  function works(): boolean {
    if (checkCount === checks.length) finished.abort();
    return checks[checkCount++]?.() as boolean;
  }
  const checked = { works, whyNot: () => 'it said no', host: new NodeHost(silent), signal: finished.signal };
  const changes = [];
  for await (const sickness of sicknesses(checked, { healthCheckIntervalMs: 1, healthCheckTimeoutMs: 1 }))
    changes.push({ checkCount, sickness });
  expect(changes).toEqual([
    { checkCount: 1, sickness: undefined },
    { checkCount: 5, sickness: reason },
    { checkCount: 7, sickness: undefined },
  ]);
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
