// A client opens its sockets and files at its first use, which may be long after its process has started.
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PoolUser } from '@rserpool/pool';
import { Registrar, connect, serve, silent } from '../../src/index.ts';
import { patientTimers } from '../../../pool/test/world.ts';

const api = { double: (number: number) => 2 * number };

/** The client's key file appears only with `deliverKey`. */
async function startPool() {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-first-use-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [serverKey, draft, clientKey] = [
    join(folder, 'server'),
    join(folder, 'draft'),
    join(folder, 'client'),
  ];
  for (const file of [serverKey, draft]) writeFileSync(file, `pool:${'42'.repeat(32)}\n`, { mode: 0o600 });
  const shared = { transport: 'tls', environment: false, log: silent } as const;
  const secured = { ...shared, tlsFiles: { pskFile: serverKey } };
  const ports = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  const registrar = await Registrar.start({ ...secured, ...ports, timers: patientTimers });
  onTestFinished(() => registrar.stop());
  const registrars = [registrar.asapAddress];
  const server = await serve('numbers', api, {
    ...secured,
    registrars,
    timeoutMs: Infinity,
    methods: ['double'],
  });
  onTestFinished(() => server.abort());
  return {
    options: { ...shared, registrars, tlsFiles: { pskFile: clientKey } },
    deliverKey: () => renameSync(draft, clientKey),
  };
}

test('a pool user whose first use has failed works once the cause has gone', async () => {
  const { options, deliverKey } = await startPool();
  const user = new PoolUser(options);
  onTestFinished(() => user.close());
  await expect(user.resolve('numbers')).rejects.toThrow('client');
  deliverKey();
  expect(await user.resolve('numbers', { timeoutMs: Infinity })).toHaveLength(1);
});

test('a client whose first call has failed works once the cause has gone', async () => {
  const { options, deliverKey } = await startPool();
  const client = connect<typeof api>('numbers', { ...options, timeoutMs: Infinity });
  onTestFinished(() => client.close());
  await expect(client.double(1)).rejects.toThrow('client');
  deliverKey();
  expect(await client.double(2)).toBe(4);
});
