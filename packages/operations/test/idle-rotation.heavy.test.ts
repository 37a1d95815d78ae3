import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent } from '@rserpool/pool';
import type { ServedSession } from '@rserpool/pool';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { TestKeys } from './test-keys.ts';

async function serve(session: ServedSession): Promise<void> {
  let joined = Buffer.from(session.state ?? []).toString();
  for await (const message of session) {
    joined += message.text();
    await session.commit(message, { state: Buffer.from(joined), reply: joined });
  }
}

test('an idle session with commits survives the rotation of the state key in reloaded credential files', async () => {
  const keys = new TestKeys();
  onTestFinished(() => keys.remove());
  await keys.update();
  const as = (identity: string) => ({ credential: keys.path(identity), log: silent });
  const registrar = await Registrar.start({ ...as('registrar'), asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  onTestFinished(() => registrar.stop());
  const registrars = [registrar.asapAddress];
  const server = await PoolElement.register({
    ...as('server'),
    registrars,
    pool: 'rows',
    commits: true,
    serve,
    timeoutMs: 60_000,
  });
  onTestFinished(() => server.abort());
  const user = new PoolUser({ ...as('client'), registrars });
  onTestFinished(() => user.close());
  const session = await user.openSession('rows', { commits: true, timeoutMs: 60_000 });
  onTestFinished(() => session.abort());
  await session.request('a');
  const token = session.save();
  const rotate = () =>
    Promise.all([once(server, 'state-key'), keys.update(undefined, { rotate: 'state-key' })]);

  await rotate(); // old,new
  await rotate(); // new,old
  await until(() => session.save() !== token);
  await rotate(); // new
  expect(keys.read('server/state.key').match(/[\da-f]{64}/g)).toHaveLength(1);
  session.failover();
  expect((await session.request('b')).text()).toBe('ab');
});
