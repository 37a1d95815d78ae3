// Registrars that are not peers stand for registrars that are cut off from each other.
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { connect, serve, silent } from '../../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from '../../../pool/test/world.ts';

test('sessions, calls, resolve and watch find servers that only another registrar lists', async () => {
  const home = await startRegistrar();
  const laterAddress = `127.0.0.1:${String(await freePorts(1))}`;
  const options = { registrars: [home.asapAddress, laterAddress], log: silent };
  const user = newUser([], options);
  const calls = connect<{ one: () => number }>('calls', { ...options, timeoutMs: 60_000 });
  onTestFinished(() => calls.close());
  const result = calls.one();
  const watch = user.watch('TestPool');
  expect((await watch.next()).value).toEqual([]);
  await expect(user.openSession('TestPool', { commits: false })).rejects.toMatchObject({
    code: 'unknown-pool',
  });

  const other = await startRegistrar({ asap: laterAddress });
  const element = await startElement([other], { serve: echo('far') });
  const server = await serve(
    'calls',
    { one: () => 1 },
    { registrars: [laterAddress], signals: false, log: silent, methods: ['one'] },
  );
  onTestFinished(() => server.abort());
  expect(await result).toBe(1);
  expect((await watch.next()).value).toMatchObject([{ elementId: element.id }]);
  await until(async () => expect(await user.resolve('TestPool')).toMatchObject([{ elementId: element.id }]));
  expect(await ask(await user.openSession('TestPool', { commits: false, waitForPool: true }), 'hello')).toBe(
    'far:hello',
  );

  await element.deregister();
  expect((await watch.next()).value).toEqual([]);
  await watch.return(undefined);
});

test.each(['resolve', 'openSession'] as const)(
  '%s keeps the code for an unknown pool while another registrar is silent',
  async (method) => {
    const home = await startRegistrar();
    const user = newUser([], {
      registrars: [home.asapAddress, `127.0.0.1:${String(await freePorts(1))}`],
      log: silent,
    });
    await startElement([home], { pool: 'Known', serve: echo('') });
    await user.resolve('Known');
    await until(() =>
      expect(user[method]('Typo', { timeoutMs: 200 })).rejects.toMatchObject({ code: 'unknown-pool' }),
    );
  },
);

test.each(['resolve', 'openSession'] as const)(
  '%s reports an unknown pool if it is aborted while it asks a silent registrar',
  async (method) => {
    const home = await startRegistrar();
    const port = Number(await freePorts(1));
    const user = newUser([], { registrars: [home.asapAddress, `127.0.0.1:${port}`], log: silent });
    await startElement([home], { pool: 'Known', serve: echo('') });
    await user.resolve('Known');
    const aborter = new AbortController();
    const options = { signal: aborter.signal, ...(method === 'openSession' && { waitForPool: false }) };
    const failure = user[method]('Typo', options).catch((error: unknown) => error);
    await user.resolve('Known'); // the registrar answers in order
    await user.resolve('Known');
    aborter.abort();
    expect(await failure).toMatchObject({ code: 'unknown-pool' });
  },
);

test('a server that drains is no last resort for a client that still has a session there', async () => {
  const registrar = await startRegistrar();
  const element = await startElement([registrar], { serve: echo('old') });
  const user = newUser([registrar], { log: silent });
  const session = await user.openSession('TestPool', { commits: false });
  expect(await ask(session, 'a')).toBe('old:a');
  void element.drain(600_000);
  await until(() => expect(user.resolve('TestPool')).rejects.toMatchObject({ code: 'unknown-pool' }));
  await expect(user.openSession('TestPool', { commits: false })).rejects.toMatchObject({
    code: 'unknown-pool',
  });
  expect(await ask(session, 'b')).toBe('old:b');
});
