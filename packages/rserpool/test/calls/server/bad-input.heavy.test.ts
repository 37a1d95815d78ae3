import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { connect, serve } from '../../../src/rpc/index.ts';
import { newUser, startRegistrar } from '../../../../pool/test/world.ts';
import { key } from '../../calls-world.ts';

const hello = { type: 'hello', session: 'x', hasState: true, state: 0, workingMs: 1_000 };
const call = { type: 'call', id: 1, method: 'add', attempt: 1, received: 0, taken: 0 };

class Counter {
  count = 0;
  add(): number {
    return ++this.count;
  }
  wait(): Promise<void> {
    return new Promise(() => undefined);
  }
}

async function serveCounters(): Promise<{ registrars: string[] }> {
  const registrar = await startRegistrar();
  const options = { registrars: [registrar.asapAddress], log: () => undefined };
  const element = await serve('TestPool', Counter, { ...options, methods: ['add', 'wait'], key });
  onTestFinished(() => element.abort());
  return options;
}

test.each([
  ['text', ['hello?']],
  ['calls with a broken input', [JSON.stringify(hello), `${JSON.stringify(call)}\n{`]],
  ['a state that it does not have', [JSON.stringify({ ...hello, state: 5 })]],
])('a client that sends %s is sent away, and others notice nothing', async (_, messages) => {
  const options = await serveCounters();
  const counters = connect<typeof Counter>('TestPool', options);
  onTestFinished(() => counters.close());
  const counter = counters.session();
  await counter.add();
  const stranger = await newUser([], options).openSession('TestPool');
  const left = once(stranger, 'disconnect');
  for (const message of messages) await stranger.send(message);
  expect(await left).toMatchObject([{ reason: 'rejected' }]);
  expect(await counter.add()).toBe(2);
});

test('a server stops reading from a client that sends more calls than it can run', async () => {
  const options = await serveCounters();
  const stranger = await newUser([], options).openSession('TestPool');
  await stranger.send(JSON.stringify(hello));
  await stranger.send(JSON.stringify({ ...call, method: 'wait' }));
  let sent = 0;
  let isBlocked = false;
  void (async () => {
    for (let id = 2; ; id++) {
      const timer = setTimeout(() => (isBlocked = true), 500);
      await stranger.send(`${JSON.stringify({ ...call, id })}\n"${'x'.repeat(10_000)}"`);
      clearTimeout(timer);
      sent++;
    }
  })().catch(() => undefined); // the end of the test closes the session
  await until(() => isBlocked);
  expect(sent * 10_000).toBeLessThan(20 * 1_048_576);
});
