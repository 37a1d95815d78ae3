// Runs before each test file, and makes it use SCTP in UDP, like the processes that it starts. An option of SCTP selects that transport
// here, because it gives way to a test's TLS options. RSERPOOL_TRANSPORT would override them, and the test would run unencrypted.
import { expect } from 'vitest';

/** These run the manual's code as it is written, or test the default itself, or the messages that its users see. */
const withDefaultTransport = [
  '/test/product/manual/',
  '/test/product/packed/',
  '/packages/gateway/test/system/manual.',
  '/packages/pool/test/transport-choice.',
  '/packages/rpc/test/mistakes.',
  '/default-ports.',
  '/default-transport',
];

const path = expect.getState().testPath?.replaceAll('\\', '/') ?? '';
if (withDefaultTransport.some((part) => path.includes(part))) delete process.env['RSERPOOL_LIFELINES'];
else process.env['RSERPOOL_LIFELINES'] = 'true';
