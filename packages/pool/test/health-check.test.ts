import { once } from 'node:events';
import { expect, test } from 'vitest';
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
  const session = await newUser(registrars).openSession('TestPool');
  expect(await ask(session, 'a')).toBe('first:a');
  await startElement(registrars, { serve: echo('second') });
  isHealthy = false;
  await once(session, 'failover');
  expect(await ask(session, 'b')).toBe('second:b');
});
