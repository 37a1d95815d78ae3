import { headerOf, parseMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';

/** A request or a response (RFC 3261 section 7). */
export interface SipMessage extends TextMessage {
  /** Of a response, that of its request. */
  readonly method: string;
  /** From 100 to 699; undefined in a request. */
  readonly status: number | undefined;
}

/** Without these, nobody can tell whose message it is (RFC 3261 section 8.1.1). */
const neededHeaders = ['Via', 'Call-ID', 'From', 'To', 'CSeq'] as const;

/** @returns undefined for anything that is not a whole SIP message */
export function parseSip(data: Uint8Array): SipMessage | undefined {
  const message = parseMessage(data);
  if (message === undefined) return undefined;
  const { start } = message;
  const status = /^SIP\/2\.0 ([1-6]\d\d)(?: |$)/.exec(start)?.[1];
  if (neededHeaders.some((name) => headerOf(message, name) === '')) return undefined;
  const method = /^\d{1,10}\s+([A-Z]+)$/.exec(headerOf(message, 'CSeq'))?.[1];
  const isRequest = /^([A-Z]+) \S+ SIP\/2\.0$/.exec(start)?.[1] === method;
  if (method === undefined || (status === undefined && !isRequest)) return undefined;
  return { ...message, method, status: status === undefined ? undefined : Number(status) };
}
