import type { PoolElementState } from '@rserpool/pool-engine';
import { CauseCode } from '@rserpool/wire';
import { expect, test } from 'vitest';
import type { Log, RegistrarOptions } from '../src/index.ts';
import { refusal } from '../src/pool-element/rejection-reasons.ts';
import { echo, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

const overTcp = { transport: 'tcp', serve: echo('a') } as const;
const plain = (service: string): ElementOptions => ({ transport: 'tcp', service });

test.each<[string, ElementOptions, ElementOptions, RegExp]>([
  [
    'sctp beside tcp',
    overTcp,
    { transport: 'sctp-udp', serve: echo('b') },
    /use tcp, but this one uses sctp.*RSERPOOL_TRANSPORT=tcp/,
  ],
  [
    'tcp beside sctp',
    { transport: 'sctp-udp', serve: echo('b') },
    overTcp,
    /use sctp, but this one uses tcp.*RSERPOOL_TRANSPORT=sctp-udp/,
  ],
  [
    'a udp service beside a tcp one',
    plain('tcp://127.0.0.1:81'),
    plain('udp://127.0.0.1:82'),
    /use tcp, but this one uses udp.*registered service/,
  ],
  [
    'a service beside sessions',
    overTcp,
    plain('tcp://127.0.0.1:81'),
    /servers have RSerPool sessions, but this one is a plain service/,
  ],
  [
    'sessions beside a service',
    plain('tcp://127.0.0.1:81'),
    overTcp,
    /this server has RSerPool sessions, but each server of the pool is a plain/,
  ],
])('%s is told how the pool differs', async (_title, first, second, reason) => {
  const { asapAddresses: registrars } = await startRegistrar({
    asap: ['sctp://127.0.0.1:0', 'tcp://127.0.0.1:0'],
  });
  await startElement([], { registrars, ...first });
  await expect(startElement([], { registrars, ...second })).rejects.toMatchObject({
    code: 'registration-rejected',
    message: expect.stringMatching(reason) as unknown,
  });
});

const addresses = (count: number): string =>
  `${Array.from({ length: count }, (_, index) => `127.0.0.${index + 1}`).join(',')}:81`;

test.each<[string, RegistrarOptions['limits'], ElementOptions, RegExp]>([
  ['a name above a lowered limit', { maxPoolHandleBytes: 4 }, {}, /name of 8 bytes.*maxPoolHandleBytes/],
  [
    'too many addresses',
    {},
    { advertise: { users: addresses(9) } },
    /has 9 addresses.*maxAddressesPerElement/,
  ],
  [
    'addresses above a lowered limit',
    { maxAddressesPerElement: 2 },
    { advertise: { users: addresses(3) } },
    /has 3 addresses.*maxAddressesPerElement/,
  ],
])('%s is not blamed on address translation', async (_title, limits, options, reason) => {
  const registrar = await startRegistrar({ transport: 'sctp-udp', limits, checkAddresses: false });
  await expect(
    startElement([registrar], { transport: 'sctp-udp', serve: echo('a'), ...options }),
  ).rejects.toThrow(reason);
});

test('a wrong address is not blamed on a long name that the registrar allows', async () => {
  const registrar = await startRegistrar({ transport: 'tcp', limits: { maxPoolHandleBytes: 400 } });
  const options = { ...overTcp, pool: 'x'.repeat(300), advertise: { users: '192.0.2.1:81' } };
  await expect(startElement([registrar], options)).rejects.toThrow(/wants clients to connect to 192.0.2.1/);
});

test.each([...Object.entries(CauseCode), ['cause 0x77', 0x77] as const])(
  '%s has an explanation, whatever its data',
  (name, code) => {
    const userTransport = { protocol: 'sctp', use: 'data-control', addresses: ['10.0.0.1'], port: 81 };
    const state = { policy: { name: 'round-robin' }, userTransport } as unknown as PoolElementState;
    const garbage = [Uint8Array.of(0), Uint8Array.of(0, 4, 0, 200, 1), Uint8Array.of(0, 8, 0, 4)];
    for (const data of [new Uint8Array(), ...(code === CauseCode.securityRejection ? [] : garbage)])
      expect(refusal([{ code, data }], state, 'Pool').text).toMatch(
        new RegExp(`^(\\S+ ){6}.*\\(${name}\\)$`),
      );
  },
);

test('a server that waits because of a limit does not call its registrar silent', async () => {
  const registrar = await startRegistrar({ transport: 'tcp', limits: { maxElementsPerPool: 1 } });
  await startElement([registrar], overTcp);
  const giveUp = new AbortController();
  const warnings: unknown[] = [];
  const log: Log = (level, _, fields) => {
    if (level !== 'warn') return;
    warnings.push(fields?.['text']);
    giveUp.abort();
  };
  await expect(
    startElement([registrar], { ...overTcp, log, signal: giveUp.signal, retryDelayMs: 60_000 }),
  ).rejects.toThrow('aborted');
  expect(warnings).toEqual([expect.stringMatching(/rejects the server: .*at most 1 elements in a pool/)]);
});
