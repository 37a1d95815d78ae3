import { expect, test } from 'vitest';
import { MemoryHub, NodeHost } from '../src/index.ts';
import { offeredAddresses, takenAddresses } from '../src/port/further-networks.ts';

const own = ['10.1.0.1', '10.1.0.5', '10.2.0.1', '172.17.0.1', 'fd00::1', '127.0.0.1'];
const neighbourOf = (address: string): string | undefined =>
  own.find((one) => one.slice(0, -1) === address.slice(0, -1));
const link = new MemoryHub(new NodeHost()).link(own);
link.routes = { neighbourOf, sourceTo: neighbourOf, isOwn: (address) => own.includes(address) };

test('an INIT offers one address of each other network, and none on loopback', () => {
  expect(offeredAddresses(link, ['10.1.0.1'])).toEqual(['10.2.0.1', '172.17.0.1']);
  expect(offeredAddresses(link, ['127.0.0.1'])).toEqual([]);
});

test.each([
  ['a shared network, once', ['10.2.0.2', '10.2.0.3'], ['10.2.0.2']],
  ['no bridge that both machines have', ['172.17.0.1'], []],
  ['no network that only the peer has', ['192.168.122.1'], []],
  ['not the network of the first path', ['10.1.0.3'], []],
])('the responder takes %s', (_, offered, taken) => {
  expect(takenAddresses(link, offered, ['10.1.0.1', '10.1.0.2'])).toEqual(taken);
});
