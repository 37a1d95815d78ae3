import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { Log } from '../src/index.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

test('an unknown name among the registrars is one that is down', async () => {
  const registrar = await startRegistrar();
  const registrars = ['not-yet.invalid', registrar.asapAddress.replace('127.0.0.1', 'localhost')];
  // The unknown name may be that of another host, so the server listens on the network.
  const element = await startElement([], { registrars, insecure: true, serve: echo('a') });
  const [found] = await newUser([], { registrars }).resolve('TestPool');
  expect(found?.elementId).toBe(element.id);
});

test('all registrars are replaced at new addresses, one after the other: elements and users go on', async () => {
  let registrar = await startRegistrar();
  const lists = new Map<string, string>();
  const noteLists =
    (who: string): Log =>
    (_level, event, fields) => {
      if (event === 'registrars listed') lists.set(who, JSON.stringify(fields));
    };
  await startElement([registrar], { serve: echo('a'), log: noteLists('element') });
  const user = newUser([registrar], { log: noteLists('user') });
  expect(await user.resolve('TestPool')).toHaveLength(1);
  for (let replaced = 0; replaced < 3; replaced++) {
    const next = await startRegistrar({ peers: [registrar.enrpAddress] });
    const port = new URL(next.asapAddress).port;
    await until(() => ['element', 'user'].every((who) => lists.get(who)?.includes(`"port":${port}`)));
    await registrar.stop();
    await until(() => next.engine.handlespace.ownedCount(next.id) === 1);
    expect(await user.resolve('TestPool')).toHaveLength(1);
    registrar = next;
  }
}, 120_000);
