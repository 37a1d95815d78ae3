// Checkpoints, states in parts and the option `commits` between the last release and this tree. Each mix works, or gives a clear error.
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import type { ServedSession } from 'rserpool';
import { expect, test } from 'vitest';
import { startPool, versions } from './mixed-commit-pool.ts';

const parts = { private: Buffer.from('account'), public: Buffer.from('7') };
const textOf = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString();

test.each(versions)('a client of 0.8.0 brings a checkpoint to a server of %s', async (version) => {
  const { register, open } = await startPool('TCP');
  const first = await register('today', {
    async serve(served) {
      for await (const message of served) {
        await served.commit(message, { state: Buffer.from('step 0') });
        served.saveState(Buffer.from('step 20'));
        await served.send('saved');
      }
    },
  });
  const session = await open('0.8.0');
  await session.request('job');
  await session[Symbol.asyncIterator]().next();
  await register(version);
  await Promise.all([once(session, 'failover'), first.abort()]);
  expect((await session.request('?')).text()).toBe('step 20');
});

test('a server is told to upgrade a client of 0.8.0 that could not keep its state', async () => {
  const { register, open } = await startPool('TCP');
  const sessions: ServedSession[] = [];
  await register('today', { serve: (served) => void sessions.push(served) });
  await open('0.8.0');
  await until(() => sessions.length === 1);
  const [served = expect.fail()] = sessions;
  expect(() => served.saveState(Buffer.from('first'))).toThrow(
    /0\.8\.0.*checkpoint before.*upgrade the clients/,
  );
  expect(() => served.saveState(parts)).toThrow(/0\.8\.0.*upgrade the clients/);
});

test('a state in parts skips a server of 0.8.0, which would restore only the private part', async () => {
  const { register, open } = await startPool('TCP');
  const restored: (string | undefined)[] = [];
  const serve = ({ stateParts }: ServedSession): void => void restored.push(textOf(stateParts?.public));
  const first = await register('today', { serve: (served) => served.saveState(parts) });
  const session = await open('today');
  await until(() => session.stateParts !== undefined);
  await register('0.8.0', { serve });
  await Promise.all([once(session, 'disconnect'), first.abort()]);
  await until(() =>
    expect(session.request('?', { timeoutMs: 500 })).rejects.toThrow(
      /in parts.*0\.8\.0; upgrade that server/,
    ),
  );
  await register('today', { serve });
  await until(() => expect(restored).toEqual(['7']));
});

test('a client names the option if the servers of 0.8.0 have another setting', async () => {
  const plain = await startPool('TCP');
  await plain.register('0.8.0', { commits: undefined, serve: () => undefined });
  await expect(plain.open('today', { commits: undefined })).rejects.toThrow("pass 'commits: false'");

  const committing = await startPool('TCP');
  await committing.register('0.8.0');
  const session = await committing.open('today', { commits: false, commitTimeoutMs: undefined });
  await expect(session.request('a')).rejects.toThrow(/no-element.*remove 'commits: false'/);
});
