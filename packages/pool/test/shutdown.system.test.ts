import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { describe, expect, test } from 'vitest';
import { TestProcess } from './process.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

async function startServer(options: object) {
  const registrar = await startRegistrar({ timers: {} });
  const server = new TestProcess('element-shutdown', { registrars: [registrar.asapAddress], ...options });
  return { registrar, server };
}

/** The server sends SIGTERM to itself when it has the message. */
async function startWorking(options: object) {
  const { registrar, server } = await startServer(options);
  await server.report();
  const session = await newUser([registrar]).openSession('Work', { timeoutMs: 100_000 });
  return { server, reply: session.request('work').then((reply) => reply.text(), String) };
}

describe.skipIf(lacks(missingPosix('SIGTERM')))('at SIGTERM', () => {
  test('a server finishes its message, and the signal then ends the process', async () => {
    const { server, reply } = await startWorking({});
    expect([await reply, await server.ended]).toEqual(['done', 'SIGTERM']);
  });

  test("the program's own drain finishes before the signal ends the process", async () => {
    const { server, reply } = await startWorking({ drainsFirst: true, drainTimeoutMs: 10 });
    expect([await reply, await server.ended]).toEqual(['done', 'SIGTERM']);
  });

  test('a `once` listener that runs before the server can drain it and clean up', async () => {
    const { server, reply } = await startWorking({ listener: 'is prepended', drainTimeoutMs: 10 });
    expect([await reply, await server.report()]).toEqual([
      'done',
      { drains: 1, warnings: [], cleanup: 'done' },
    ]);
    expect(await server.ended).toBe(0);
  });

  test.each(['drains', 'drains later'])(
    'a listener that %s has its own limit, and there is one drain and no warning',
    async (listener) => {
      const { server, reply } = await startWorking({ listener, drainTimeoutMs: 10 });
      expect(await reply).toBe('done');
      expect([await server.report(), await server.ended]).toEqual([{ drains: 1, warnings: [] }, 0]);
    },
  );

  test.each([
    [{}, ['drained without exit']],
    [{ exitAfterDrain: false }, []],
  ])('a server drains beside another listener, and with %o warns %o', async (options, warnings) => {
    const { server, reply } = await startWorking({ listener: 'does nothing', ...options });
    expect([await reply, await server.report()]).toEqual(['done', { drains: 1, warnings }]);
  });

  test('an element with `service` leaves its pool, and the process ends', async () => {
    const { registrar, server } = await startServer({ service: 'udp:127.0.0.1:9' });
    await server.report();
    server.kill('SIGTERM');
    expect(await server.ended).toBe('SIGTERM');
    expect(registrar.servers).toEqual([]);
  });

  test('a server that waits with probes lets the signal end the process', async () => {
    const { server } = await startServer({ probes: '127.0.0.1:0' });
    expect(await server.ended).toBe('SIGTERM');
  });

  test("a listener that aborts the start gets the error 'aborted'", async () => {
    const { server } = await startServer({ probes: '127.0.0.1:0', listener: 'aborts the start' });
    expect(await server.report()).toMatchObject({ error: 'aborted' });
    expect(await server.ended).toBe(0);
  });
});

test('a server listens for SIGTERM until it leaves, unless it has `signals: false`', async () => {
  const registrar = await startRegistrar();
  const before = process.listeners('SIGTERM');
  await startElement([registrar], { serve: () => undefined, signals: false });
  expect(process.listeners('SIGTERM')).toEqual(before);
  const server = await startElement([registrar], { serve: () => undefined });
  expect(process.listeners('SIGTERM')).toHaveLength(before.length + 1);
  await server.deregister();
  expect(process.listeners('SIGTERM')).toEqual(before);
});
