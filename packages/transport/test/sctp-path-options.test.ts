import { expect, test } from 'vitest';
import { pathUseOf } from '../src/sctp-udp/path-options.ts';

test('backup networks are prefixes or addresses', () => {
  const { isBackup, multipath } = pathUseOf({
    multipath: true,
    backupNetworks: ['10.2.0.0/16', '10.3.0.1', 'fd00::/8'],
  });
  expect(multipath).toBe('lia');
  expect(
    ['10.2.9.9', '10.3.0.1', 'fd01::1', '10.3.0.2', '::1'].map((address) => isBackup?.(address)),
  ).toEqual([true, true, true, false, false]);
});

test.each(['eth0', '10.2.0.0/33', '10.2.0.0/', '10.2/16'])('%s is no backup network', (text) => {
  expect(() => pathUseOf({ backupNetworks: [text] })).toThrow(
    `backupNetworks: expected an IP address or a network such as 192.0.2.0/24, got '${text}'`,
  );
});
