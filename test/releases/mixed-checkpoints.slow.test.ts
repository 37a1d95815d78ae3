// Checkpoints, states in parts and the option `commits` between the last release and this tree. Each mix works, or gives a clear error.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import type { ServedSession } from 'rserpool';
import { describe, expect, test } from 'vitest';
import { bothDirections, mixes, spell, startPool } from './mixed-commit-pool.ts';

const parts = { private: Buffer.from('account'), public: Buffer.from('7') };
const textOf = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString();

describe.each(mixes)('a client of $client, from a server of $first to one of $second', (mix) => {
  test.each(['after', 'before'])('keeps a checkpoint %s its first commit', async (time) => {
    const { register, open } = await startPool('TCP');
    const first = await register(mix.first, {
      async serve(served) {
        const messages = served[Symbol.asyncIterator]();
        if (time === 'after') {
          const { value: job = expect.fail() } = await messages.next();
          await served.commit(job, { state: Buffer.from('step 0') });
        }
        served.saveState(Buffer.from('step 20'));
        await served.send('saved');
        await messages.next();
      },
    });
    const session = await open(mix.client);
    if (time === 'after') await session.send('job');
    await session[Symbol.asyncIterator]().next();
    await register(mix.second);
    await Promise.all([once(session, 'failover'), first.abort()]);
    expect((await session.request('?')).text()).toBe('step 20');
  });

  test('keeps a state in parts', async () => {
    const { register, open } = await startPool('TCP');
    const restored: (string | undefined)[] = [];
    const serve = ({ stateParts }: ServedSession): void =>
      void restored.push(textOf(stateParts?.private), textOf(stateParts?.public));
    const first = await register(mix.first, {
      async serve(served) {
        served.saveState(parts);
        await once(served, 'end');
      },
    });
    const session = await open(mix.client);
    await until(() => session.stateParts !== undefined);
    await register(mix.second, { serve });
    await first.abort();
    await until(() => expect(restored).toEqual(['account', '7']));
  });
});

/** A job as the manual of 1.0.0 has it, whose client leaves its loop at the last message. */
async function oldJob(served: ServedSession): Promise<void> {
  const { value: request = expect.fail() } = await served[Symbol.asyncIterator]().next();
  await served.commit(request, { state: 'done' });
  await served.send('done');
}

test.each(bothDirections)(
  "a client of %s closes a job whose 'serve' of %s has returned",
  async (client, server) => {
    const { register, open } = await startPool('TCP');
    await register(server, { serve: oldJob });
    const session = await open(client);
    await session.send('job');
    expect((await session[Symbol.asyncIterator]().next()).value?.text()).toBe('done');
    expect([await session.close(), session.state.failovers]).toEqual([
      { code: 'closed', undelivered: [] },
      0,
    ]);
  },
);

test.each(bothDirections)(
  'a client of %s withdraws a request at a server of %s by a failover',
  async (client, server) => {
    const { register, open } = await startPool('TCP');
    await register(server, { serve: (served) => once(served, 'end') });
    const session = await open(client);
    await register(server);
    const controller = new AbortController();
    const request = session.request('a', { signal: controller.signal });
    controller.abort();
    await expect(request).rejects.toThrow('[aborted]');
    expect([await spell(session, 'b'), session.state.failovers]).toEqual(['b', 1]);
  },
);

describe('a client of 1.0.0 is told', () => {
  test("that 'serve' has returned, if it sends more", async () => {
    const { register, open } = await startPool('TCP');
    await register('today', { serve: oldJob });
    const session = await open('1.0.0');
    await session.request('job');
    await expect(session.request('more')).rejects.toMatchObject({ failure: { code: 'session-complete' } });
  });

  test('that it cannot read a result with a checkpoint', async () => {
    const { register, open } = await startPool('TCP');
    await register('today', { serve: (served) => served.send('result', { state: '1' }) });
    const session = await open('1.0.0');
    await expect(Array.fromAsync(session)).rejects.toMatchObject({ failure: { code: 'client-too-old' } });
    expect(session.state.cookie).toBeUndefined();
  });
});

test.each(bothDirections)(
  'a client of %s names the option if the servers of %s have another setting',
  async (client, server) => {
    const plain = await startPool('TCP');
    await plain.register(server, { commits: false, serve: () => undefined });
    await expect(plain.open(client, { commits: undefined })).rejects.toThrow("pass 'commits: false'");

    const committing = await startPool('TCP');
    await committing.register(server);
    const session = await committing.open(client, { commits: false, commitTimeoutMs: undefined });
    await expect(session.request('a')).rejects.toThrow(/no-element.*remove 'commits: false'/);
  },
);
