// The failures of a call that the client decides on, without an answer from a server.
import { otherServerTimeoutMs } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { maxKeptUploadBytes } from './upload-sender.ts';

const messages = {
  [callFailures.withdrawn]: 'the call was aborted before it finished',
  [callFailures.gaveUp]:
    "the call has lost too many servers, so it is not sent again ('maxDeliveryAttempts'). Their logs show whether this call, another call or a host is the cause.",
  [callFailures.closed]: 'the session was closed',
  [callFailures.uploadLost]: `the server failed after more than ${maxKeptUploadBytes} bytes of the upload, which is too much to resend. Upload again, or split the data.`,
};

export type ClientFailureCode = keyof typeof messages;

export function clientFailure(code: ClientFailureCode, method: string): CallFailure {
  return { code, message: `${method}: ${messages[code]}` };
}

export function noOtherServer(method: string): CallFailure {
  const message = `${method}: the call may be killing its servers, so it is kept off one that has survived, and no other has taken it within ${otherServerTimeoutMs} ms. Check the logs of the lost servers, and that they are restarted.`;
  return { code: callFailures.gaveUp, message };
}
