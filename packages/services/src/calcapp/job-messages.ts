import type { Message } from '@rserpool/pool';
import { calcAppPpid, decodeCalcApp, encodeCalcApp } from '@rserpool/wire';
import type { Job, JobMessageType } from './job.ts';

/** As in RSPLIB, only a request and its completion state the size. */
export function encodeJobMessage(type: JobMessageType, { jobId, calculations }: Job): Message {
  const jobSize = type === 'request' || type === 'complete' ? BigInt(calculations) : 0n;
  const data = encodeCalcApp({ type, jobId, jobSize, completed: type === 'complete' ? jobSize : 0n });
  return { data, payloadProtocolId: calcAppPpid, streamId: 0 };
}

/** @returns undefined for a message of another service, or a job that is too large to count exactly */
export function decodeJobMessage(data: Uint8Array): (Job & { readonly type: JobMessageType }) | undefined {
  const decoded = decodeCalcApp(data);
  if (!decoded.ok || decoded.message.jobSize > Number.MAX_SAFE_INTEGER) return undefined;
  const { type, jobId, jobSize } = decoded.message;
  return { type, jobId, calculations: Number(jobSize) };
}
