import { headerOf, parseMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { tagOf } from './sip-fields.ts';

/** A request or a response (RFC 3261 section 7), with what everybody asks of it. */
export interface SipMessage extends TextMessage {
  /** Of a response, that of its request. */
  readonly method: string;
  /** From 100 to 699; undefined in a request. */
  readonly status: number | undefined;
  /** The Request-URI; empty in a response. */
  readonly uri: string;
  readonly callId: string;
  readonly cseq: number;
  readonly fromTag: string;
  /** Empty in a request outside of a dialog. */
  readonly toTag: string;
}

/** @returns undefined for anything that is not a whole SIP message */
export function parseSip(data: Uint8Array): SipMessage | undefined {
  const message = parseMessage(data);
  if (message === undefined) return undefined;
  const { start, headers, body } = message;
  const callId = headerOf(message, 'Call-ID');
  const from = headerOf(message, 'From');
  const to = headerOf(message, 'To');
  // Without these, nobody can tell whose message it is (RFC 3261 section 8.1.1).
  if (callId === '' || from === '' || to === '' || headerOf(message, 'Via') === '') return undefined;
  const sequence = /^0*(\d{1,10})\s+([\w\-.!%*+`'~]+)$/.exec(headerOf(message, 'CSeq'));
  const line = /^(?:SIP\/2\.0 ([1-6]\d\d)(?: |$)|(\S+) ([^ \t\r\n]+) SIP\/2\.0$)/i.exec(start);
  const method = sequence?.[2];
  if (method === undefined || line === null || (line[2] ?? method) !== method) return undefined;
  const status = line[1] === undefined ? undefined : Number(line[1]);
  return {
    start,
    headers,
    body,
    method,
    status,
    uri: line[3] ?? '',
    callId,
    cseq: Number(sequence?.[1]),
    fromTag: tagOf(from),
    toTag: tagOf(to),
  };
}
