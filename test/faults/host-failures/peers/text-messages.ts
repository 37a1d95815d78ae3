// The message format that SIP and RTSP share.
import type { Socket } from 'node:net';

const endOfHead = '\r\n\r\n';

export function messageText(startLine: string, headers: readonly string[], body = ''): string {
  return [startLine, ...headers, `Content-Length: ${body.length}`].join('\r\n') + endOfHead + body;
}

export function headerValues(message: string, name: string): string[] {
  const [head = ''] = message.split(endOfHead);
  return [...head.matchAll(new RegExp(`^${name}: *(.*)`, 'gim'))].map(([, value = '']) => value);
}

export function bodyOf(message: string): string {
  return message.slice(message.indexOf(endOfHead) + endOfHead.length);
}

/** Cuts what a connection receives into messages. */
export function onTextMessages(socket: Socket, onMessage: (message: string) => void): void {
  let unread = '';
  socket.setEncoding('latin1').on('data', (text: string) => {
    unread += text;
    while (unread.includes(endOfHead)) {
      const bodyBytes = Number(headerValues(unread, 'Content-Length')[0] ?? 0);
      const end = unread.indexOf(endOfHead) + endOfHead.length + bodyBytes;
      if (unread.length < end) return;
      onMessage(unread.slice(0, end));
      unread = unread.slice(end);
    }
  });
}
