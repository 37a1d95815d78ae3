import { expect, it } from 'vitest';
import { SuspectHosts } from '../../src/pool-user/suspect-hosts.ts';

const addresses = ['192.0.2.1'];
const failedAtMs = 60_000;
const connections = {
  no: undefined,
  'an answering': { atMs: 0, peerSilenceMs: 10 },
  'an idle': { atMs: 0, peerSilenceMs: 600 },
  'a new': { atMs: failedAtMs - 1_000, peerSilenceMs: 10 },
};

it.each([
  ['refused', 0, 'no', true],
  ['refused', 1_000, 'no', false],
  ['refused', 0, 'an answering', false],
  ['silence', 29_000, 'no', true],
  ['silence', 500, 'an idle', true],
  ['silence', 500, 'an answering', false],
  ['unexplained', 500, 'a new', true],
  ['connect-timeout', 29_000, 'no', true],
  ['connect-timeout', 0, 'an answering', true],
  ['connect-timeout', 0, 'a new', false],
] as const)(
  '%s at two servers, %d ms ago, with %s connection to a third: suspect is %s',
  (cause, ageMs, kind, isSuspect) => {
    const hosts = new SuspectHosts<number>();
    const connection = connections[kind];
    if (connection !== undefined) hosts.noteConnection(3, addresses, connection, connection.atMs);
    const failure = { cause, waitedMs: 5_000, addresses, atMs: failedAtMs };
    const failures = new Map([1, 2].map((server) => [server, failure]));
    expect([...hosts.find(failures, failedAtMs + ageMs)]).toEqual(isSuspect ? addresses : []);
  },
);
