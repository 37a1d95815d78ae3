// These take the well-known ports.
import { expect, onTestFinished, test } from 'vitest';
import { Registrar, silent } from '../src/index.ts';
import type { RegistrarOptions } from '../src/index.ts';

async function start(options: RegistrarOptions): Promise<Registrar> {
  const registrar = await Registrar.start({ ...options, log: silent });
  onTestFinished(() => registrar.stop());
  return registrar;
}

test('a registrar takes the well-known ports for TCP and SCTP', async () => {
  expect(await start({})).toMatchObject({
    asapAddress: 'tcp://127.0.0.1:3863',
    enrpAddress: 'tcp://127.0.0.1:9901',
  });
  for (const transport of ['tcp', 'sctp-udp'] as const)
    for (const other of [{ asap: '127.0.0.1:0' }, { enrp: '127.0.0.1:0' }])
      await expect(start({ transport, ...other })).rejects.toMatchObject({
        code: 'listen-failed',
        cause: { code: 'address-in-use' },
      });
});

test('two registrars share them if each names its transport', async () => {
  await start({ transport: 'sctp-udp' });
  expect((await start({ transport: 'tcp' })).asapAddress).toBe('tcp://127.0.0.1:3863');
});
