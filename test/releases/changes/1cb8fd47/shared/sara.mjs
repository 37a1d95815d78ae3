// The dispatcher and its server are at 127.0.0.1. A client at 127.0.9.9 is behind the NAT 127.0.0.3.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { start, startRegistrar, until } from './run.mjs';

export const headersOf = (message, names) => message.match(new RegExp(`^(${names}):.*`, 'gm')) ?? [];

const write = (lines, body = '') =>
  [...lines, ...(body && ['Content-Type: application/sdp']), `Content-Length: ${body.length}`, '', body].join(
    '\r\n',
  );

const audioAt = (host) =>
  `v=0\r\no=- 1 1 IN IP4 ${host}\r\ns=-\r\nc=IN IP4 ${host}\r\nt=0 0\r\nm=audio 4000 RTP/AVP 0\r\n`;

export async function udpAt(host, port) {
  const socket = createSocket('udp4').bind(port, host);
  await once(socket, 'listening');
  return socket;
}

/** @returns waits for the first message that matches */
function inboxOf(socket, event) {
  const messages = [];
  socket.on(event, (data) => messages.push(String(data)));
  return async (pattern) => {
    await until(() => messages.some((message) => pattern.test(message)));
    return messages.find((message) => pattern.test(message));
  };
}

function okTo(request) {
  const isCall = request.startsWith('INVITE');
  return write(
    [
      'SIP/2.0 200 OK',
      ...headersOf(request, 'Via|Record-Route|From|Call-ID|CSeq|Expires'),
      `${headersOf(request, 'To')[0]};tag=server`,
      ...(isCall ? ['Contact: <sip:127.0.0.1:5070>'] : headersOf(request, 'Contact')),
    ],
    isCall ? audioAt('127.0.0.2') : '',
  );
}

/** A dispatcher, and a server that accepts every request. */
export async function startSara(...options) {
  const socket = await udpAt('127.0.0.1', 5070);
  socket.on('message', (data, { address, port }) => {
    if (/^(OPTIONS|REGISTER|INVITE)/.test(data)) socket.send(okTo(String(data)), port, address);
  });
  const server = {
    gets: inboxOf(socket, 'message'),
    ask(method, callId, ...headers) {
      const lines = [
        `${method} sip:ann@127.0.9.9:5060;transport=tcp SIP/2.0`,
        `Via: SIP/2.0/UDP 127.0.0.1:5070;branch=z9hG4bK${callId}`,
        'From: <sip:ann@127.0.0.1>;tag=server',
        `To: <sip:ann@127.0.0.1>${method === 'BYE' ? ';tag=client' : ''}`,
      ];
      socket.send(
        write([...lines, `Call-ID: ${callId}`, `CSeq: 1 ${method}`, ...headers]),
        5060,
        '127.0.0.1',
      );
    },
  };
  await startRegistrar();
  const http = '127.0.0.1:8000';
  const node = start(
    'sara',
    'node',
    '--service',
    'udp:127.0.0.1:5070',
    '--dispatcher',
    http,
    '--drain-limit',
    '1s',
  );
  const patience = ['--admission', 'calls', '--suspect-after', '30s', '--retry-after', '30s'];
  const dispatcher = start('sara', 'dispatcher', '--http', http, ...patience, ...options);
  await dispatcher.says('takes calls');
  await until(async () => (await (await fetch(`http://${http}/state`)).json()).servers.length > 0);
  return { server, node, dispatcher };
}

/** The client sends a request over a new connection, with the method as its Call-ID. */
export async function clientAsks(method) {
  const socket = connect({ host: '127.0.0.1', port: 5060, localAddress: '127.0.0.3' });
  const lines = [
    `${method} sip:ann@127.0.0.1 SIP/2.0`,
    `Via: SIP/2.0/TCP 127.0.9.9:5060;branch=z9hG4bK${method}`,
    'From: <sip:ann@127.0.0.1>;tag=client',
    'To: <sip:ann@127.0.0.1>',
    `Call-ID: ${method}`,
    `CSeq: 1 ${method}`,
    'Contact: <sip:ann@127.0.9.9:5060;transport=tcp>',
    'Expires: 600',
  ];
  socket.write(write(lines, method === 'INVITE' ? audioAt('127.0.9.9') : ''));
  return {
    answer: await inboxOf(socket, 'data')(/SIP\/2.0 200/),
    disconnect: () => once(socket.end(), 'close'),
  };
}

/** The way back to the client, by its request as the server got it. */
export const routesOf = (request) =>
  headersOf(request, 'Path|Record-Route').map((line) => line.replace(/^[^:]+/, 'Route'));
