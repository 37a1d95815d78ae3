import { expect, test } from 'vitest';
import { withJobTransport } from '../src/job-transport.ts';

test.each([
  [{}, { transport: 'sctp-udp', multipath: true }],
  [{ multipath: 'off' }, { transport: 'sctp-udp', multipath: 'off' }],
  [{ transport: 'tcp' }, { transport: 'tcp' }],
  [{ credential: 'keys/server' }, { transport: 'tls', credential: 'keys/server' }],
] as const)('jobs with the options %j use %j', (options, expected) => {
  expect(withJobTransport(options)).toEqual(expected);
});
