import type { MessageTransport } from '@rserpool/wire';
import { expect, it } from 'vitest';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import { addressesBehind } from '../../src/access/loopback.ts';
import { credibleTransport, reachableTransport } from '../../src/port/addresses.ts';

const own = ['10.0.0.1', 'fd00::1', '172.17.0.1'];
const host = new VirtualHost(new VirtualClock(1), 'machine', undefined, [], {}, () => own);

function at(protocol: 'sctp' | 'tcp', ...addresses: string[]): MessageTransport {
  return { protocol, port: 7000, use: 'data', addresses };
}

it.each([
  ['not a wildcard: as it is', at('tcp', '10.0.0.9'), ['10.0.0.1'], ['10.0.0.9']],
  [
    'from where the peer is reached',
    at('sctp', '0.0.0.0'),
    ['10.0.0.1', '10.1.0.1'],
    ['10.0.0.1', '10.1.0.1'],
  ],
  ['TCP has one address', at('tcp', '0.0.0.0'), ['10.0.0.1', '10.1.0.1'], ['10.0.0.1']],
  ['no loopback address beside others', at('sctp', '0.0.0.0'), ['127.0.0.1', '10.0.0.1'], ['10.0.0.1']],
  ['a peer on this machine', at('sctp', '0.0.0.0'), ['127.0.0.1'], ['10.0.0.1', '172.17.0.1']],
  ['no association yet', at('sctp', '::'), undefined, own],
  ['the peer is reached over IPv6 only', at('tcp', '0.0.0.0'), ['fd00::1'], ['10.0.0.1']],
  [':: takes IPv4 too', at('sctp', '::'), ['10.0.0.1'], ['10.0.0.1']],
  ['both wildcards', at('sctp', '0.0.0.0', '::'), ['10.0.0.1', 'fd00::1'], ['10.0.0.1', 'fd00::1']],
])('what a peer is told of an endpoint: %s', (_, endpoint, local, told) => {
  const association = local === undefined ? undefined : at(endpoint.protocol, ...local);
  expect(reachableTransport(endpoint, association, host)).toEqual({ ...endpoint, addresses: told });
});

it("a registrar is called at those of the addresses it names that it was heard from (RSPLIB's hsdump names 127.0.0.1 too)", () => {
  const described = at('sctp', '127.0.0.1', '10.0.0.7', '10.1.0.7');
  expect(credibleTransport(described, ['10.1.0.7', '10.0.0.7']).addresses).toEqual(['10.0.0.7', '10.1.0.7']);
  expect(credibleTransport(described, ['10.0.0.9']).addresses).toEqual(['10.0.0.9']);
});

it('a machine without any other address tells its loopback address', () => {
  const alone = new VirtualHost(new VirtualClock(1), 'alone');
  expect(reachableTransport(at('tcp', '0.0.0.0'), at('tcp', '127.0.0.1'), alone).addresses).toEqual([
    '127.0.0.1',
  ]);
});

it('only a peer on this machine may speak for all its addresses', () => {
  const behind = (local: string, ...remote: string[]) =>
    addressesBehind({ local: at('sctp', local), remote: at('sctp', ...remote) }, host);
  expect(behind('127.0.0.1', '127.0.0.1')).toEqual(['127.0.0.1', ...own]);
  expect(behind('10.0.0.1', '10.0.0.1')).toEqual(own);
  expect(behind('10.5.0.1', '10.5.0.1')).toEqual(['10.5.0.1', ...own]); // the system hides an interface without a cable
  expect(behind('10.0.0.1', '10.0.0.7', '127.0.0.1')).toEqual(['10.0.0.7', '127.0.0.1']);
  expect(behind('10.0.0.1', '10.0.0.7', '172.17.0.1')).toEqual(['10.0.0.7', '172.17.0.1']);
});
