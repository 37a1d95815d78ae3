import { lossesText } from '@rserpool/pool-engine/internal';

/** Adds the number of lost servers, if there were any, to the message of a client's own error. */
export function withLosses(message: string, count: number): string {
  return count === 0 ? message : `${message.replace(/\.$/, '')}. ${lossesText(count)} during this call.`;
}
