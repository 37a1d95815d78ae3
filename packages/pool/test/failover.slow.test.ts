import { randomBytes } from 'node:crypto';
import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { PoolElement, ServedSession, Session } from '../src/index.ts';
import { TestProcess } from './process.ts';
import { ask, echo, newUser, patientTimers, startElement, startRegistrar } from './world.ts';

/** These tests wait for silence to be noticed. */
const quickTimers = {
  ...patientTimers,
  maxTimeLastHeardMs: 600,
  keepAliveTimeoutMs: 600,
  initializationLimitMs: 1_000,
};
const quickTiming = { heartbeatIntervalMs: 150, heartbeatTimeoutMs: 600 };

/** Counts messages; the count is the session's state. */
async function count(session: ServedSession): Promise<void> {
  let counted: number | undefined;
  for await (const message of session) {
    counted = (counted ?? session.state?.[0] ?? 0) + 1;
    session.saveState(Uint8Array.of(counted));
    await session.send(`${message.text()}=${counted}`);
  }
}

function servedBy(session: Session, elements: readonly PoolElement[]): PoolElement | undefined {
  return elements.find(({ id }) => id === session.state.element?.elementId);
}

const key = randomBytes(32);

test.each([
  ['plain', 'plain' as const],
  ['encrypted', { keys: new Map([[1, key]]), sealingKeyId: 1 }],
])('a session goes on from its last state when its element dies: %s cookies', async (_name, cookies) => {
  const registrar = await startRegistrar();
  const elements = [
    await startElement([registrar], { serve: count, cookies }),
    await startElement([registrar], { serve: count, cookies }),
  ];
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  expect(await ask(session, 'a')).toBe('a=1');
  expect(await ask(session, 'b')).toBe('b=2');
  const first = servedBy(session, elements);
  await first?.abort();
  expect(await ask(session, 'c')).toBe('c=3');
  expect(session.state.failovers).toBe(1);
  expect(servedBy(session, elements)).not.toBe(first);
});

test('an element with another key does not take the state', async () => {
  const registrar = await startRegistrar();
  const others = { keys: new Map([[1, randomBytes(32)]]), sealingKeyId: 1 };
  const elements = [
    await startElement([registrar], {
      serve: count,
      cookies: { keys: new Map([[1, key]]), sealingKeyId: 1 },
    }),
    await startElement([registrar], { serve: count, cookies: others }),
  ];
  const refused: string[] = [];
  for (const element of elements)
    element.on('session', (served) => served.on('state-refused', (why) => refused.push(why)));
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  expect(await ask(session, 'a')).toBe('a=1');
  await servedBy(session, elements)?.abort();
  await expect(session.request('b', { timeoutMs: 60_000 })).rejects.toMatchObject({ code: 'state-refused' });
  expect(new Set(refused)).toEqual(new Set(['forged']));
});

test('when all elements are gone a session waits for one to come', async () => {
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: count });
  const session = await newUser([registrar]).openSession('TestPool', {
    commits: false,
    retryDelayMs: { min: 20, max: 100 },
  });
  expect(await ask(session, 'a')).toBe('a=1');
  await element.abort();
  await until(() => session.state.phase === 'connecting');
  const reply = ask(session, 'b');
  await startElement([registrar], { serve: count });
  expect(await reply).toBe('b=2');
});

test.skipIf(lacks(missingPosix('SIGSTOP'))).each(['SIGKILL', 'SIGSTOP'] as const)(
  'a registrar that gets %s takes nothing with it: its peer takes over',
  async (signal) => {
    const victim = new TestProcess('registrar', { registrarId: 1, timers: quickTimers, timing: quickTiming });
    const { asapAddress, enrpAddress } = await victim.report();
    const survivor = await startRegistrar({
      timers: quickTimers,
      registrarId: 2,
      peers: [String(enrpAddress)],
      timing: quickTiming,
    });
    await until(() => survivor.state.ready && survivor.state.peers.length === 1);
    const element = await startElement([survivor], {
      elementId: 7,
      registrars: [String(asapAddress), survivor.asapAddress],
      timing: quickTiming,
      serve: echo('x'),
    });
    await until(() => survivor.state.pools[0]?.elements[0]?.elementId === 7);
    const session = await newUser([survivor]).openSession('TestPool', { commits: false });
    expect(await ask(session, 'a')).toBe('x:a');
    victim.kill(signal);
    await until(
      () => survivor.state.pools[0]?.elements[0]?.homeRegistrarId === 2 && survivor.state.peers.length === 0,
    );
    expect(await ask(session, 'b')).toBe('x:b');
    await until(() => element.state.homeRegistrarId === 2);
    expect(await newUser([survivor]).resolve('TestPool')).toHaveLength(1);
  },
);

test('in a worker thread the ASAP side stays alive while the application blocks its event loop', async () => {
  const registrar = await startRegistrar({ timers: quickTimers, timing: quickTiming });
  const options = { pool: 'TestPool', registrars: [registrar.asapAddress], timing: quickTiming };
  const patient = new TestProcess('busy-element', { ...options, elementId: 1, asapIn: 'worker' });
  const careless = new TestProcess('busy-element', { ...options, elementId: 2, asapIn: 'main' });
  for (const element of [patient, careless]) await element.report();
  expect(registrar.state.pools[0]?.elements).toHaveLength(2);
  for (const element of [patient, careless]) element.tell('3000');
  await until(() => registrar.state.pools[0]?.elements.length === 1); // the careless one is taken for dead
  await patient.report();
  expect(registrar.state.pools[0]?.elements.map(({ elementId }) => elementId)).toContain(1);
  await until(() => registrar.state.pools[0]?.elements.length === 2); // and comes back when it can
});

test('the worker thread does not keep an element registered whose event loop is stuck', async () => {
  const registrar = await startRegistrar({ timers: quickTimers, timing: quickTiming });
  const element = new TestProcess('busy-element', {
    pool: 'TestPool',
    registrars: [registrar.asapAddress],
    timing: quickTiming,
    asapIn: 'worker',
    maxBlockedMs: 1_000,
  });
  await element.report();
  element.tell('6000');
  await until(() => registrar.state.pools.length === 0);
  await element.report(); // it goes on
  await until(() => registrar.state.pools.length === 1);
});
