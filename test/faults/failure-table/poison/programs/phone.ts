import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { frontPort, host, served } from './setting.ts';

/** The wait after each copy of an INVITE: timer A, until timer B ends the transaction after 32 s (RFC 3261 section 17.1.1.2). */
const waitsMs = [500, 1_000, 2_000, 4_000, 8_000, 16_000, 500];

/**
 * Calls through the dispatcher. After a rejection it still sends all copies, as if each response had been lost.
 * @returns the first final status, or 'timeout'
 */
export async function dial(subject: string): Promise<string> {
  let status: string | undefined;
  const socket = createSocket('udp4').on('message', (data) => {
    status ??= /^SIP\/2\.0 ([2-6]\d\d)/.exec(data.toString())?.[1];
  });
  await once(socket.bind(0, host), 'listening');
  const [own, id] = [`${host}:${socket.address().port}`, randomUUID()];
  const invite = [
    'INVITE sip:service@sara.example SIP/2.0',
    `Via: SIP/2.0/UDP ${own};branch=z9hG4bK${id};rport`,
    `From: <sip:phone@${own}>;tag=phone`,
    'To: <sip:service@sara.example>',
    `Call-ID: ${id}`,
    'CSeq: 1 INVITE',
    `Contact: <sip:phone@${own}>`,
    'Max-Forwards: 70',
    `Subject: ${subject}`,
    'Content-Length: 0',
  ];
  for (const waitMs of waitsMs) {
    socket.send(`${invite.join('\r\n')}\r\n\r\n`, frontPort, host);
    await sleep(waitMs);
    if (status === '200') break;
  }
  socket.close();
  return status === '200' ? served : (status ?? 'timeout');
}
