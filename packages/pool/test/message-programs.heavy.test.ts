import { randomBytes } from 'node:crypto';
import { describe } from 'vitest';
import { preSharedKeyTls } from '../src/index.ts';
import { testInterruptedUpload, testPrograms } from './message-programs.ts';

const key = randomBytes(32);

describe.each([
  ['SCTP', { transport: 'sctp-udp' }],
  ['TCP', { transport: 'tcp' }],
  ['TLS', { tls: preSharedKeyTls({ identity: 'test', key, keyOf: () => key }) }],
] as const)('over %s', (_name, transport) => {
  testPrograms({ transport });
  testInterruptedUpload({ transport });
});
