import { once } from 'node:events';
import { expect, test } from 'vitest';
import { TestProcess } from './process.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

/** With the default timing silence tells after 11 s, data that is not acknowledged after 4.4 s: the limit leaves room for a busy machine. */
const limitMs = 3_000;

test('a killed process is noticed by its machine, not by its silence', async () => {
  const registrar = await startRegistrar();
  const server = new TestProcess('busy-element', {
    registrars: [registrar.asapAddress],
    pool: 'Killed',
  });
  const home = new TestProcess('registrar', {});
  const [, { asapAddress }] = await Promise.all([server.report(), home.report()]);
  const element = await startElement([], {
    registrars: [String(asapAddress)],
    serve: () => undefined,
  });
  const session = await newUser([registrar]).openSession('Killed', { commits: false });
  await session.request('there?');

  const userNotices = once(session, 'disconnect');
  const elementNotices = new Promise<void>((resolve) => {
    element.on('event', ({ type }) => type === 'home-lost' && resolve());
  });
  const killedAtMs = performance.now();
  server.kill('SIGKILL');
  home.kill('SIGKILL');
  await Promise.all([userNotices, elementNotices]);
  expect(performance.now() - killedAtMs).toBeLessThan(limitMs);
  session.abort();
}, 60_000);
