import { expect, it } from 'vitest';
import { TransportError } from '@rserpool/pool-engine';
import { SctpKernelTransport } from '../src/sctp-kernel/sctp-kernel-transport.ts';

/** The lab (npm run lab) tests the whole transport, because its kernel has SCTP. */
it('the transport over kernel SCTP opens, or says what is missing and what to do', async () => {
  const opened: unknown = await SctpKernelTransport.open().catch((reason: unknown) => reason);
  if (opened instanceof SctpKernelTransport) return;
  expect(opened).toBeInstanceOf(TransportError);
  expect(opened).toMatchObject({
    code: 'unavailable',
    message: expect.stringMatching(/modprobe sctp|npm install koffi|expected Linux/) as unknown,
  });
});
