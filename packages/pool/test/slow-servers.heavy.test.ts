import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { silent } from '../src/index.ts';
import type { Registrar } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

/** A server whose checks wait from `stall` until `recover`. */
async function startStallable(registrar: Registrar, name: string, labels = {}) {
  let answer: Promise<boolean> | boolean = true;
  let stalled = deferred<boolean>();
  const element = await startElement([registrar], {
    serve: echo(name),
    labels,
    healthy: () => answer,
    healthCheckIntervalMs: 5,
    healthCheckTimeoutMs: 20,
    minimumReregistrationIntervalMs: 1,
    drainTimeoutMs: 50,
    log: silent,
  });
  const reach = (wanted: string): Promise<unknown> =>
    until(() =>
      registrar.servers.some(({ elementId, state }) => elementId === element.id && state === wanted),
    );
  return {
    element,
    stall: () => ((answer = (stalled = deferred<boolean>()).promise), reach('slow')),
    recover: () => (stalled.resolve((answer = true)), reach('serving')),
    sayNo: () => (stalled.resolve((answer = false)), reach('sick')),
  };
}

async function serversOfNewSessions(registrar: Registrar, options = {}): Promise<string[]> {
  const user = newUser([registrar], options);
  const names = new Set<string>();
  for (let count = 0; count < 6; count++) {
    const session = await user.openSession('TestPool', { commits: false });
    names.add(await ask(session, 'x'));
    await session.close();
  }
  return [...names].sort();
}

test('slow servers get new sessions only while no server is healthy, and sick ones never', async () => {
  const registrar = await startRegistrar();
  const [a, b] = [await startStallable(registrar, 'a'), await startStallable(registrar, 'b')];
  await a.stall();
  expect(a.element.status).toEqual({
    state: 'slow',
    reason: 'its health check has not answered within 20 ms',
  });
  expect(await serversOfNewSessions(registrar)).toEqual(['b:x']);
  await b.stall();
  // The slow servers' own lookups also advance the registrar's round robin, so six sessions can all get the same server.
  await until(async () => expect(await serversOfNewSessions(registrar)).toEqual(['a:x', 'b:x']));
  await b.sayNo();
  expect(await serversOfNewSessions(registrar)).toEqual(['a:x']);
  await b.recover();
  expect(await serversOfNewSessions(registrar)).toEqual(['b:x']);
});

test('a slow server comes after one without the preferred labels, but serves those who require its own', async () => {
  const registrar = await startRegistrar();
  const near = await startStallable(registrar, 'near', { zone: 'a' });
  await startStallable(registrar, 'far', { zone: 'b' });
  await near.stall();
  expect(await serversOfNewSessions(registrar, { preferLabels: { zone: 'a' } })).toEqual(['far:x']);
  expect(await serversOfNewSessions(registrar, { requireLabels: { zone: 'a' } })).toEqual(['near:x']);
});

test('a client that fails with the healthy server turns to the slow one', async () => {
  const registrar = await startRegistrar();
  const slow = await startStallable(registrar, 'slow');
  const full = await startElement([registrar], { serve: echo('full'), maxSessions: 1 });
  await slow.stall();
  const user = newUser([registrar]);
  const first = await user.openSession('TestPool', { commits: false });
  expect(await ask(first, 'x')).toBe('full:x');
  const second = await user.openSession('TestPool', { commits: false });
  expect([await ask(second, 'x'), full.sessions.size > 0]).toEqual(['slow:x', true]);
});

test('the sessions of a slow server stay until a healthy server appears', async () => {
  const registrar = await startRegistrar();
  const slow = await startStallable(registrar, 'slow');
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  await slow.stall();
  expect(await ask(session, 'x')).toBe('slow:x');
  await Promise.all([once(session, 'failover'), startElement([registrar], { serve: echo('healthy') })]);
  expect([await ask(session, 'x'), slow.element.status.state]).toEqual(['healthy:x', 'slow']);
});
