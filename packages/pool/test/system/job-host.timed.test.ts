// A job leaves a dead host as soon as a call does, and stays at a server that only computes.
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';

const transports = {
  TCP: "transport: 'tcp'",
  TLS: "tls: preSharedKeyTls({ identity: 'pool', key: Buffer.alloc(32, 7), keyOf: () => Buffer.alloc(32, 7) })",
  SCTP: "transport: 'sctp-udp'",
};

/** The job sends the result 'started', runs `step`, and returns. */
async function startJob(transport: keyof typeof transports, step: string) {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  const [clientHost, serverHost] = [lan.machine(1), lan.machine(2)];
  const lines: string[] = [];
  const run = (machine: Machine, text: string): void => {
    const start = `import { PoolElement, PoolUser, Registrar, preSharedKeyTls } from '${new URL('../../dist/index.js', import.meta.url).href}';
      import { setTimeout as sleep } from 'node:timers/promises';
      const log = (level, event) => level === 'warn' && /TLS|connection refused/.test(event) && console.log(event);
      const network = { ${transports[transport]}, log };
      const options = { ...network, registrars: ['10.9.0.1'] };`;
    const child = machine.start(process.execPath, '--input-type=module', '-e', start + text);
    child.stdout?.on('data', (data) => lines.push(...String(data).trim().split('\n')));
  };
  run(
    clientHost,
    `await Registrar.start({ ...network, asap: '10.9.0.1' });
    const session = await new PoolUser(options).openSession('jobs', { waitForPool: true, timeoutMs: 60_000 });
    session.on('disconnect', ({ reason }) => console.log(reason));
    for await (const result of session) console.log(result.text());
    console.log('complete');`,
  );
  run(
    serverHost,
    `async function serve(session) {
      await session.send('started', { state: '1' });
      await sleep(100);
      ${step};
    }
    await PoolElement.register({ ...options, pool: 'jobs', serve, commits: true, cookies: 'plain', timeoutMs: 60_000 });`,
  );
  await until(() => expect(lines).toEqual(['started']));
  return { serverHost, lines };
}

describe.skipIf(lacks(whyNoNetworks()))('a job', () => {
  test.each(['TCP', 'TLS', 'SCTP'] as const)('leaves a dead host within 8 s over %s', async (transport) => {
    const { serverHost, lines } = await startJob(transport, 'await sleep(60_000)');
    const startMs = performance.now();
    serverHost.plug('down');
    await until(() => lines.includes('lost'));
    expect(performance.now() - startMs).toBeLessThan(8_000);
  });

  test.each(['TCP', 'TLS'] as const)('may block its event loop for 8 s over %s', async (transport) => {
    const block = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8_000); await sleep(500)';
    const { lines } = await startJob(transport, block);
    await until(() => lines.includes('complete') || lines.includes('lost'));
    expect(lines).toEqual(['started', 'complete']);
  });
});
