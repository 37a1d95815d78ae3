// The failures of a call that the client decides on, without an answer from a server.
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { maxKeptUploadBytes } from './upload-sender.ts';

/** Without `maxDeliveryAttempts`, a call is given up when this many servers in a row have failed with it as their suspect. */
export const maxLosses = 5;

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
