import { decodeCalcAppCookie, encodeCalcAppCookie } from '@rserpool/wire';
import type { CalcAppMessage } from '@rserpool/wire';

/** Work that a user wants done. A calculation is a unit of no particular kind: elements only let its time pass. */
export interface Job {
  readonly jobId: number;
  /** A whole number. */
  readonly calculations: number;
}

export type JobMessageType = CalcAppMessage['type'];

/** The state from which another element continues, in RSPLIB's format. */
export function jobCookie({ jobId, calculations }: Job, completed: number): Uint8Array {
  return encodeCalcAppCookie({
    jobId,
    jobSize: BigInt(calculations),
    completed: BigInt(Math.round(completed)),
  });
}

/** @returns undefined for the state of another service */
export function readJobCookie(cookie: Uint8Array): (Job & { readonly completed: number }) | undefined {
  const decoded = decodeCalcAppCookie(cookie);
  if (!decoded.ok) return undefined;
  const { jobId, jobSize, completed } = decoded.message;
  if (completed > jobSize || jobSize > Number.MAX_SAFE_INTEGER) return undefined;
  return { jobId, calculations: Number(jobSize), completed: Number(completed) };
}
