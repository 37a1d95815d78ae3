import { expect, test } from 'vitest';
import { withinNetworks } from '../src/networks.ts';
import { isUnroutable, privateNetworks } from '../src/private-addresses.ts';

test.each([
  ['192.0.2.0/24', ['192.0.2.0', '192.0.2.255', '::ffff:192.0.2.7'], ['192.0.3.0', '::192.0.2.7']],
  ['192.0.2.77/24', ['192.0.2.1'], ['192.0.1.255']],
  [' 192.0.2.1 ', ['192.0.2.1'], ['192.0.2.2']],
  ['[2001:db8::]/32', ['2001:DB8::1'], ['2001:db9::1', '32.1.13.184']],
  ['fe80::1%eth0', ['fe80::1', 'fe80::1%lo'], ['fe80::2%eth0']],
  ['0.0.0.0/0', ['192.0.2.1', '::ffff:192.0.2.1'], ['2001:db8::1', '', 'example.org', '192.0.2']],
  ['::/0', ['2001:db8::1', '192.0.2.1'], ['example.org:80', '[::1]']],
])('%j contains %j, but not %j', (network, inside, outside) => {
  expect([...inside, ...outside].filter(withinNetworks([network]))).toEqual(inside);
});

test('an empty list contains nothing', () => {
  expect(['192.0.2.1', '::1'].filter(withinNetworks([]))).toEqual([]);
});

test.each([
  '',
  '10.0.0.0/33',
  '::/129',
  '10.0.0/8',
  '10.0.0.0/',
  '10.0.0.0/-1',
  '010.0.0.0/8',
  'example.org',
])('%j is not a network', (network) => {
  const make = (): unknown => withinNetworks([network], (problem) => new Error(`allow: ${problem}`));
  expect(make).toThrow(`allow: expected an IP address or a network such as 192.0.2.0/24, got '${network}'`);
});

test("private networks leave out a carrier's shared space", () => {
  const inside = ['10.1.2.3', '::ffff:172.31.0.1', 'fd00::1', 'fe80::1%lo'];
  const outside = ['100.64.0.1', '172.32.0.1', '192.0.2.1', '2001:db8::1'];
  expect([...inside, ...outside].filter(withinNetworks(privateNetworks))).toEqual(inside);
});

test('unroutable are the private networks, loopback, shared space and 192.0.0.0/24', () => {
  const isListed = withinNetworks([
    ...privateNetworks,
    '127.0.0.0/8',
    '::1',
    '100.64.0.0/10',
    '192.0.0.0/24',
  ]);
  const ipv4 = Array.from({ length: 2 ** 16 }, (_, index) => `${index >> 8}.${index & 0xff}.0.1`);
  const others = [
    '192.0.1.1',
    '::1',
    '::2',
    'fbff::1',
    'fc00::1',
    'FDFF::1',
    'fe00::1',
    'fe80::1',
    'fec0::1',
  ];
  expect([...ipv4, ...others].filter((address) => isUnroutable(address) !== isListed(address))).toEqual([]);
});
