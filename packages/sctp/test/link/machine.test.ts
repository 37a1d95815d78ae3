import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { isOnNetwork } from '../../src/link/interfaces.ts';
import { machine } from '../../src/link/machine.ts';

test('without a free file descriptor, the last list of interfaces holds', async () => {
  // A fake clock that was ahead must not keep the list from being read again.
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
  const before = machine.addresses;
  clock.mockRestore();
  const list = vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
    throw new Error('EMFILE');
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    list.mockRestore();
    syncBuiltinESMExports();
  });
  await until(() => {
    expect(machine.addresses).toEqual(before);
    expect(list.mock.results.at(-1)?.type).toBe('throw');
  });
});

test.each([
  ['10.2.0.1/23', '10.2.1.9', true],
  ['10.2.0.1/24', '10.2.1.9', false],
  ['fd00:1::1/64', 'fd00:1::9', true],
  ['fd00:1::1/64', '10.2.1.9', false],
])('%s has %s on its network: %s', (cidr, other, expected) => {
  expect(isOnNetwork({ address: cidr.replace(/\/.*/, ''), cidr }, other)).toBe(expected);
});
