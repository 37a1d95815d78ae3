import { createSocket } from 'node:dgram';
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { addressText, transportName } from '../sessions/address.ts';
import type { Address, SipAddress } from '../sessions/address.ts';
import { writeMessage } from '../sessions/text-message.ts';

/** A connection that takes longer is given up, and the next question opens another one. */
const connectLimitMs = 1_000;

/** Writes what a server is asked. @param own where it is asked from */
export type Question = (server: SipAddress, own: Address) => Uint8Array;

const sipQuestion: Question = (server, own) => {
  const id = randomUUID();
  return writeMessage({
    start: `OPTIONS sip:${addressText(server)} SIP/2.0`,
    headers: [
      ['Via', `SIP/2.0/${transportName(server)} ${addressText(own)};branch=z9hG4bK${id}`],
      ['From', `<sip:sara@${addressText(own)}>;tag=${id}`],
      ['To', `<sip:${addressText(server)}>`],
      ['Call-ID', id],
      ['CSeq', '1 OPTIONS'],
      ['Max-Forwards', '70'],
    ],
    body: '',
  });
};

const rtspQuestion: Question = () =>
  writeMessage({ start: 'OPTIONS * RTSP/1.0', headers: [['CSeq', '1']], body: '' });

export const questions = { sip: sipQuestion, rtsp: rtspQuestion, tcp: undefined };

/** Carries questions to a server. */
export interface Line {
  ask(): void;
  close(): void;
}

interface LineOptions {
  readonly onAnswer: (data?: Buffer) => void;
  /** Its machine says that nobody has the port. Other errors, such as a missing route, prove nothing. */
  readonly onClosed: () => void;
  readonly localAddress?: string;
}

/** Opens a line, and asks for the first time. @param question without it, a connection that opens is the answer */
export function openLine(server: SipAddress, question: Question | undefined, options: LineOptions): Line {
  return server.transport === undefined && question !== undefined
    ? udpLine(server, question, options)
    : tcpLine(server, question, options);
}

function udpLine(
  server: SipAddress,
  question: Question,
  { onAnswer, onClosed, localAddress }: LineOptions,
): Line {
  // Connected, so that the system tells us at once when nobody has the port.
  const socket = createSocket(server.host.includes(':') ? 'udp6' : 'udp4');
  let own: Address | undefined;
  let isBusy = true;
  const ask = (): void => {
    if (own !== undefined) socket.send(question(server, own));
    else if (!isBusy) {
      isBusy = true;
      socket.connect(server.port, server.host); // it fails while there is no route
    }
  };
  socket.on('error', ({ code }: NodeJS.ErrnoException) => {
    isBusy = false;
    if (code === 'ECONNREFUSED') onClosed();
  });
  socket.on('message', onAnswer);
  socket.on('connect', () => {
    const { address: host, port } = socket.address();
    own = { host, port };
    ask();
  });
  socket.bind(0, localAddress);
  socket.connect(server.port, server.host);
  return { ask, close: () => socket.removeAllListeners('connect').removeAllListeners('listening').close() };
}

function tcpLine(
  server: SipAddress,
  question: Question | undefined,
  { onAnswer, onClosed, localAddress }: LineOptions,
): Line {
  const ask = (): void => {
    // A server may close a connection that it finds idle, so only a refused one says that it is dead.
    if (socket.destroyed) socket = open();
    else if (socket.readyState !== 'open') return;
    else if (question !== undefined)
      socket.write(question(server, { host: socket.localAddress ?? '', port: socket.localPort ?? 0 }));
    else {
      onAnswer();
      socket.destroy();
    }
  };
  const open = (): Socket =>
    connect({ host: server.host, port: server.port, localAddress, timeout: connectLimitMs })
      .on('timeout', () => socket.connecting && socket.destroy())
      .on('connect', ask)
      .on('data', onAnswer)
      .on('error', ({ code }: NodeJS.ErrnoException) => {
        if (code === 'ECONNREFUSED') onClosed();
      });
  let socket = open();
  return { ask, close: () => socket.destroy() };
}
