// The failures of a call that the client decides on, without an answer from a server.
import { otherServerTimeoutMs, survivedText } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { maxKeptUploadBytes } from './upload-sender.ts';

const messages = {
  [callFailures.withdrawn]: 'the call was aborted before it finished',
  [callFailures.closed]: 'the session was closed',
  [callFailures.uploadLost]: `the server failed or drained after more than ${maxKeptUploadBytes} bytes of the upload, which is too much to resend. Upload again, or split the data.`,
};

export type ClientFailureCode = keyof typeof messages;

export function clientFailure(code: ClientFailureCode, method: string): CallFailure {
  return { code, message: `${method}: ${messages[code]}` };
}

/** @param survivedCount the lost servers that are known to have kept running */
export function tooManyLosses(method: string, survivedCount: number): CallFailure {
  const advice =
    survivedCount > 0
      ? survivedText(survivedCount)
      : 'Their logs show whether this call, another call, a host or the network is the cause';
  const message = `${method}: the call has lost too many servers, so it is not sent again ('maxDeliveryAttempts'). ${advice}.`;
  return { code: callFailures.gaveUp, message };
}

/** @param isRepeat whether only an earlier call has lost servers */
export function noOtherServer(method: string, isRepeat: boolean): CallFailure {
  const suspicion = isRepeat
    ? 'a call with the same key or input has lost two servers within the last minute'
    : 'the call may be killing its servers';
  const message = `${method}: ${suspicion}, so it is kept off one that has survived, and no other has taken it within ${otherServerTimeoutMs} ms. Check the logs of the lost servers, that they are restarted, and the network to them.`;
  return { code: callFailures.gaveUp, message };
}

export function cannotFinish(method: string): CallFailure {
  const message = `${method}: a server of rserpool 1.0.0 would finish the call for the wrong caller. Resume it, or upgrade all servers.`;
  return { code: callFailures.unfinished, message };
}
