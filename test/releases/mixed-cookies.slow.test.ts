// Pools in which servers of the last release and of this tree open each other's cookies.
import { once } from 'node:events';
import { plainCookies, SealedCookies } from '@rserpool/pool-engine';
import { until } from '@rserpool/testkit/until';
import type { ServedSession } from 'rserpool';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { bothDirections, keysOf, patienceMs, spell, startPool } from './mixed-commit-pool.ts';

const key = '5e'.repeat(32);

test.each([
  ["cookies: 'plain'", { cookies: 'plain' }],
  ['cookie keys', { cookies: keysOf(1) }],
  ['a state key', { cookies: undefined, key }],
] as const)('a session moves from 1.0.0 to this tree and back, with %s', async (_, options) => {
  const { register, open } = await startPool('TCP');
  const first = await register('1.0.0', options);
  const session = await open('1.0.0');
  await spell(session, 'a');
  const second = await register('today', options);
  await first.abort();
  await spell(session, 'b');
  await register('1.0.0', options);
  await second.abort();
  expect(await spell(session, 'c')).toBe('abc');
});

test.each(bothDirections)(
  "an encrypted cookie of %s is refused by a server of %s with cookies: 'plain'",
  async (one, other) => {
    const { register, open, refusals } = await startPool('TCP');
    const first = await register(one);
    const session = await open(one);
    await spell(session, 'ab');
    await register(other, { cookies: 'plain' });
    await first.abort();
    const letters = spell(session, 'c');
    await until(() => refusals.length > 0);
    await register(other);
    expect(await letters).toBe('abc');
  },
);

test.each(bothDirections)(
  'the largest encrypted state of %s continues at a server of %s',
  async (one, other) => {
    const { register, open, refusals } = await startPool('TCP');
    const first = await register(one);
    const session = await open(one, { deadlineMs: patienceMs });
    const state = 'a'.repeat(65_464);
    await session.request(state);
    await register(other);
    await first.abort();
    expect([await spell(session, ''), refusals]).toEqual([state, []]);
  },
);

/** Keeps the bytes at the start of its state, and so the header of a sealed cookie. */
async function appendBytes(served: ServedSession): Promise<void> {
  for await (const message of served)
    await served.commit(message, { state: Buffer.concat([served.state ?? Buffer.of(), message.data]) });
}

async function saveAndEcho(served: ServedSession): Promise<void> {
  for await (const message of served) {
    served.saveState(message.data);
    await served.send(message.data);
  }
}

// Only the last release's servers encrypt here, since they have their own copy of the class.
describe("if a server takes any cookie for the state, as RSPLIB's do,", () => {
  beforeEach(() => {
    vi.spyOn(SealedCookies.prototype, 'open').mockImplementation((...args) => plainCookies.open(...args));
    vi.spyOn(SealedCookies.prototype, 'seal').mockImplementation((...args) => plainCookies.seal(...args));
  });
  afterEach(() => void vi.restoreAllMocks());

  test.each([
    ['text', {}],
    ['bytes', { serve: appendBytes }],
  ])('a client rejects the %s that it makes of an encrypted cookie', async (_, options) => {
    const { register, open } = await startPool('TCP');
    const first = await register('1.0.0');
    const session = await open('today');
    await spell(session, 'ab');
    const misreading = await register('today', options);
    await first.abort();
    await expect(session.request('c', { timeoutMs: patienceMs })).rejects.toThrow(
      /\[state-refused].*has taken the session's encrypted cookie for the state/,
    );

    await misreading.deregister();
    await register('1.0.0', { resumable: true });
    expect(await spell(await open('today', { from: session.save() }), 'c')).toBe('abc');
  });

  test('a client without commits ends', async () => {
    const { register, open } = await startPool('TCP');
    const options = { commits: false, serve: saveAndEcho };
    const first = await register('1.0.0', options);
    const events: string[] = [];
    const session = await open('today', { commits: false }, (_level, event) => events.push(event));
    await session.request('a');
    await register('today', options);
    await Promise.all([once(session, 'failover'), first.abort()]);
    const [sent, reply] = [session.send('b'), session.request('c')];
    await expect(reply).rejects.toThrow(/\[state-refused].*has taken the session's encrypted cookie/);
    await sent;
    await expect(session.close()).rejects.toThrow('1 message was not delivered');
    expect(events).toContain('state misread');
  });
});
