import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { ServedSession } from '../src/index.ts';
import { TestProcess } from './process.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

/** Answers after as many milliseconds as the message says. */
async function wait(session: ServedSession): Promise<void> {
  for await (const message of session) {
    await new Promise((resolve) => setTimeout(resolve, Number(message.text())));
    await session.send(`waited ${message.text()}`);
  }
}

test('two callers at once each get their own reply', async () => {
  const registrar = await startRegistrar();
  await startElement([registrar], { serve: wait });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  const replies = await Promise.all(['30', '0', '10'].map((text) => session.request(text)));
  expect(replies.map((reply) => reply.text())).toEqual(['waited 30', 'waited 0', 'waited 10']);
});

test('a request is answered although its element is killed before it replies', async () => {
  const registrar = await startRegistrar();
  const options = { registrars: [registrar.asapAddress], pool: 'TestPool' };
  const victim = new TestProcess('silent-element', options);
  await victim.report();
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  const reply = session.request('please');
  expect(await victim.report()).toEqual({ received: 'please' });
  await startElement([registrar], { serve: echo('second') });
  victim.kill('SIGKILL');
  expect((await reply).text()).toBe('second:please');
  expect(session.state.failovers).toBe(1);
});

test('after a time-out the session is of use, and a late reply is nobody’s', async () => {
  const registrar = await startRegistrar();
  await startElement([registrar], { serve: wait });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  await expect(session.request('300', { timeoutMs: 50 })).rejects.toMatchObject({
    code: 'timeout',
    message: expect.stringMatching(
      /^\[timeout\] pool 'TestPool': no reply: element 0x[0-9a-f]{8} has not answered; gave up after 50 ms$/,
    ) as unknown,
  });
  expect((await session.request('400')).text()).toBe('waited 400'); // the late one would have come before
});

test('a signal gives up a request that waits for its turn, and no other', async () => {
  const registrar = await startRegistrar();
  await startElement([registrar], { serve: wait });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  const first = session.request('50');
  const impatient = session.request('0', { signal: AbortSignal.timeout(5) });
  await expect(impatient).rejects.toMatchObject({ code: 'aborted' });
  expect((await first).text()).toBe('waited 50');
  expect(session.state.failovers).toBe(0);
});

test('requests and a reply loop exclude each other, at once', async () => {
  const registrar = await startRegistrar();
  await startElement([registrar], { serve: echo('x') });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  await session.send('a');
  for await (const message of session) {
    expect(message.text()).toBe('x:a');
    await expect(session.request('b')).rejects.toMatchObject({ code: 'in-use' });
    break;
  }
  const reply = session.request('c'); // the loop is over
  await expect(session[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: 'in-use' });
  expect((await reply).text()).toBe('x:c');
});

test('the end of the session ends its requests', async () => {
  const registrar = await startRegistrar();
  await startElement([registrar], { serve: () => new Promise(() => undefined) });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  const requests = ['a', 'b'].map((text) => session.request(text));
  await Promise.all([
    session.close(),
    ...requests.map((request) => expect(request).rejects.toMatchObject({ code: 'closed' })),
  ]);
  await expect(session.request('c')).rejects.toMatchObject({ code: 'closed' });
  await until(() => session.state.phase === 'closed');
});
