import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { daytimeLine } from '../src/daytime/service.ts';
import { charGenPool, daytimePool, discardPool } from '../src/index.ts';
import { serveCharGen, serveDaytime, serveDiscard } from '../src/index.ts';
import { clientOf, newUser, started, startRegistrar } from './world.ts';

test("the time has RSPLIB's format", () => {
  expect(daytimeLine(new Date(2027, 2, 5, 9, 7, 2, 41))).toBe('Friday, 05-March-2027 09:07:02.041000\n');
});

test('daytime sends one line without being asked, and ends the session', async () => {
  const registrar = await startRegistrar();
  await started(serveDaytime(clientOf(registrar)));
  const beforeMs = Date.now();
  const session = await newUser(registrar).openSession(daytimePool, { commits: false });
  const left = new Promise((resolve) => session.once('disconnect', resolve));
  const { value } = await session[Symbol.asyncIterator]().next();
  const saidMs = Date.parse(value?.text() ?? '');
  expect(saidMs).toBeGreaterThanOrEqual(beforeMs);
  expect(saidMs).toBeLessThanOrEqual(Date.now());
  expect(await left).toMatchObject({ reason: 'closed' });
  session.abort();
});

test('discard reads megabytes, and answers nothing', async () => {
  const registrar = await startRegistrar();
  await started(serveDiscard(clientOf(registrar)));
  const session = await newUser(registrar).openSession(discardPool, { commits: false });
  for (let sent = 0; sent < 50; sent++) await session.send(new Uint8Array(60_000));
  await session.close();
  expect((await session[Symbol.asyncIterator]().next()).done).toBe(true);
});

test('chargen sends the same 1,024 characters again and again, and the next element goes on after a drain', async () => {
  const registrar = await startRegistrar();
  const warnings: string[] = [];
  const log = (level: string, event: string) => {
    if (/warn|error/.test(level)) warnings.push(event);
  };
  const first = await started(serveCharGen({ ...clientOf(registrar), log }));
  const session = await newUser(registrar).openSession(charGenPool, { commits: false });
  const second = await started(serveCharGen({ ...clientOf(registrar), log }));
  await session.send('ignored');
  const drained = first.drain(20_000);
  const texts = new Set<string>();
  let fromSecond = 0;
  for await (const message of session) {
    texts.add(message.text());
    if (session.state.element?.elementId === second.id && ++fromSecond === 200) break;
  }
  session.abort();
  await drained;
  await until(() => second.sessions.size === 0);
  const [text = ''] = texts;
  expect([texts.size, text.length]).toEqual([1, 1_024]);
  expect(text.slice(0, 6) + text.slice(95, 101)).toBe('\x1e\x1f !"#}~\x7f\x1e\x1f ');
  expect(warnings).toEqual([]);
});
