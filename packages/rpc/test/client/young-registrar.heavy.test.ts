import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { connect, serve, silent } from '../../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from '../../../pool/test/world.ts';

test('calls, sessions and watch keep their servers when a registrar returns without them', async () => {
  const first = await startRegistrar({ asap: `127.0.0.1:${String(await freePorts(1))}` });
  // These servers never look for a registrar again.
  const stranded = {
    deregistrationTimeoutMs: 1,
    retryDelayMs: 3_600_000,
    lossJitterMs: 2_000_000_000,
    log: silent,
  };
  const registrars = [first.asapAddress];
  const element = await startElement([first], { ...stranded, serve: echo('old') });
  const server = await serve(
    'calls',
    { one: () => 1 },
    { ...stranded, registrars, signals: false, methods: ['one'] },
  );
  onTestFinished(() => server.abort());
  const client = { staleCacheMs: 0, retryDelayMs: 20, log: silent };
  const calls = connect<{ one: () => number }>('calls', { ...client, registrars });
  onTestFinished(() => calls.close());
  const user = newUser([first], client);
  const seen: number[][] = [];
  void (async () => {
    for await (const members of user.watch('TestPool')) seen.push(members.map(({ elementId }) => elementId));
  })();
  await Promise.all([calls.one(), user.resolve('TestPool'), until(() => seen.length > 0)]);

  await first.stop();
  const second = await startRegistrar({ asap: first.asapAddress });
  await until(() => second.state.statistics.resolutions >= 3);
  expect([await calls.one(), await calls.one()]).toEqual([1, 1]);
  expect(await ask(await user.openSession('TestPool', { commits: false }), 'hello')).toBe('old:hello');

  const newcomer = await startElement([second], { serve: echo('new') });
  await until(() => seen.length > 1);
  expect(seen).toEqual([[element.id], [element.id, newcomer.id].sort((one, other) => one - other)]);
  expect(await ask(await user.openSession('TestPool', { commits: false }), 'hello')).toBe('new:hello');
});
