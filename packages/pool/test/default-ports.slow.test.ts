// These take the well-known ports.
import { expect, onTestFinished, test } from 'vitest';
import { Registrar, silent } from '../src/index.ts';
import type { RegistrarOptions } from '../src/index.ts';

async function start(options: RegistrarOptions): Promise<Registrar> {
  const registrar = await Registrar.start({ ...options, log: silent });
  onTestFinished(() => registrar.stop());
  return registrar;
}

test('a registrar on TCP beside one with default options learns how to free the port', async () => {
  await start({});
  await expect(start({ transport: 'tcp' })).rejects.toMatchObject({
    code: 'listen-failed',
    cause: { code: 'address-in-use' },
    message: expect.stringMatching(/To free the port.*--asap 127\.0\.0\.1.*--transport sctp-udp/) as unknown,
  });
});

test.each([{ asap: '127.0.0.1' }, { transport: 'sctp-udp' }] as const)(
  'the advice %j frees it',
  async (options) => {
    await start(options);
    expect((await start({ transport: 'tcp' })).asapAddress).toMatch(/:3863$/);
  },
);
