// Pools in which servers of the last release and of this tree protect their cookies in different ways.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import type { ServedSession } from 'rserpool';
import { expect, test } from 'vitest';
import { keysOf, patienceMs, spell, startPool } from './mixed-commit-pool.ts';

const key = '5e'.repeat(32);

test.each([
  ["cookies: 'plain'", 'plain', 'plain'],
  [
    'keys with which 0.8.0 only signs',
    { ...keysOf(1), encrypt: false },
    { keys: keysOf(1).keys, sealingKeyId: 1 },
  ],
] as const)('a session moves from 0.8.0 to this tree and back, with %s', async (_, before, after) => {
  const { register, open } = await startPool('TCP');
  const first = await register('0.8.0', { cookies: before });
  const session = await open('0.8.0');
  await spell(session, 'a');
  const second = await register('today', { cookies: after });
  await first.abort();
  await spell(session, 'b');
  await register('0.8.0', { cookies: before });
  await second.abort();
  expect(await spell(session, 'c')).toBe('abc');
});

/** Keeps the bytes at the start of its state, and so the header of a sealed cookie. */
async function appendBytes(served: ServedSession): Promise<void> {
  for await (const message of served)
    await served.commit(message, { state: Buffer.concat([served.state ?? Buffer.of(), message.data]) });
}

test.each([
  ['text', {}],
  ['bytes', { serve: appendBytes }],
])(
  'a client rejects the %s that a keyless server of 0.8.0 makes of an encrypted cookie',
  async (_, options) => {
    const { register, open } = await startPool('TCP');
    const encrypting = { cookies: undefined, key, resumable: true };
    const first = await register('today', encrypting);
    const session = await open('today');
    await spell(session, 'ab');
    const keyless = await register('0.8.0', { cookies: undefined, ...options });
    await first.abort();
    await expect(session.request('c', { timeoutMs: patienceMs })).rejects.toThrow(
      /\[state-refused].*has taken the session's encrypted cookie for the state/,
    );

    await keyless.deregister();
    await register('today', encrypting);
    expect(await spell(await open('today', { from: session.save() }), 'c')).toBe('abc');
  },
);

async function saveAndEcho(served: ServedSession): Promise<void> {
  for await (const message of served) {
    served.saveState(message.data);
    await served.send(message.data);
  }
}

test('a client without commits ends when a keyless server of 0.8.0 has misread its cookie', async () => {
  const { register, open } = await startPool('TCP');
  const options = { commits: false, cookies: undefined, serve: saveAndEcho };
  const first = await register('today', { ...options, key });
  const events: string[] = [];
  const session = await open('today', { commits: false }, (_level, event) => events.push(event));
  await session.request('a');
  await register('0.8.0', options);
  await Promise.all([once(session, 'failover'), first.abort()]);
  const [sent, reply] = [session.send('b'), session.request('c')];
  await expect(reply).rejects.toThrow(/\[state-refused].*has taken the session's encrypted cookie/);
  await sent;
  await expect(session.close()).rejects.toThrow('1 message was not delivered');
  expect(events).toContain('state misread');
});

test('a client of 0.8.0 without commits leaves a server that has no key, and continues at another', async () => {
  const { register, open } = await startPool('TCP');
  const options = { commits: false, cookies: undefined, serve: saveAndEcho };
  await register('today', options);
  const session = await open('0.8.0', { commits: false });
  await register('0.8.0', options);
  expect((await session.request('a', { timeoutMs: patienceMs })).text()).toBe('a');
  expect(session.state.failovers).toBe(1);
});

test('a server of 0.8.0 refuses the largest encrypted state, which continues at this tree', async () => {
  const { register, open, refusals } = await startPool('TCP');
  const first = await register('today');
  const session = await open('today', { deadlineMs: patienceMs });
  const state = 'a'.repeat(65_464);
  await session.request(state);
  await register('0.8.0');
  await first.abort();
  await until(() => expect(refusals.join()).toContain('a newer release has sealed it'));
  await register('today');
  expect(await spell(session, '')).toBe(state);
});
