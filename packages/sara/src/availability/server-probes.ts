import { createSocket } from 'node:dgram';
import type { Socket as UdpSocket } from 'node:dgram';
import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { addressText, transportName } from '../sessions/address.ts';
import type { Address, SipAddress } from '../sessions/address.ts';
import type { SipServer } from '../sessions/call.ts';
import { writeMessage } from '../sessions/text-message.ts';

const intervalMs = 200;
/** A server that leaves this many questions in a row unanswered counts as dead. */
const unansweredLimit = 4;
/** A SIP server that has answered before has this time to answer `rserpool sara node`. */
const answerLimitMs = 1_000;

export interface ServerProbeEvents {
  onLost(elementId: number): void;
  /** A server has answered, or its machine has said that it is gone. */
  onAnswer(): void;
}

/**
 * Asks the servers all the time whether they work. Registrars would notice a dead one only after seconds, and callers would stay on a dead line.
 */
export class ServerProbes {
  readonly #probes = new Map<number, ServerProbe>();
  readonly #question: Question | undefined;
  readonly #events: ServerProbeEvents;
  readonly #timer: NodeJS.Timeout;

  /** @param question undefined for a protocol in which we cannot ask: then a connection that opens is an answer */
  constructor(question: Question | undefined, events: ServerProbeEvents) {
    this.#question = question;
    this.#events = events;
    this.#timer = setInterval(() => {
      for (const probe of this.#probes.values()) probe.ask();
    }, intervalMs);
  }

  /** The servers of the pool now. One that has left may still have calls, so it is asked until it is dead. */
  update(servers: readonly SipServer[]): void {
    for (const server of servers) {
      const known = this.#probes.get(server.elementId);
      if (known?.server.host === server.host && known.server.port === server.port) continue;
      known?.close();
      this.#probes.set(server.elementId, new ServerProbe(server, this.#question, this.#events));
    }
    for (const [elementId, probe] of this.#probes)
      if (probe.isDead && servers.every((server) => server.elementId !== elementId)) {
        probe.close();
        this.#probes.delete(elementId);
      }
  }

  isDead(elementId: number): boolean {
    return this.#probes.get(elementId)?.isDead === true;
  }

  close(): void {
    clearInterval(this.#timer);
    for (const probe of this.#probes.values()) probe.close();
  }
}

class ServerProbe {
  readonly server: SipServer;
  isDead = false;
  readonly #line: Line;
  readonly #question: Question | undefined;
  readonly #events: ServerProbeEvents;
  /** Undefined before the first answer: not every server knows OPTIONS. */
  #unanswered: number | undefined;

  constructor(server: SipServer, question: Question | undefined, events: ServerProbeEvents) {
    this.server = server;
    this.#question = question;
    this.#events = events;
    const line = server.transport === 'tcp' ? tcpLine : udpLine;
    this.#line = (question === undefined ? newConnections : line)(server, {
      // Whatever it answers, it lives.
      onAnswer: () => {
        this.#unanswered = 0;
        this.isDead = false;
        this.#events.onAnswer();
      },
      onError: ({ code }) => {
        if (code === 'ECONNREFUSED') this.#events.onAnswer();
        this.#lost();
      },
    });
  }

  ask(): void {
    if (this.#unanswered !== undefined && ++this.#unanswered > unansweredLimit) this.#lost();
    this.#line.send((own) => this.#question?.(this.server, own) ?? new Uint8Array());
  }

  close(): void {
    this.#line.close();
  }

  #lost(): void {
    if (this.isDead) return;
    this.isDead = true;
    this.#events.onLost(this.server.elementId);
  }
}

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
interface Line {
  /** Sends if there is a connection. */
  send(question: (own: Address) => Uint8Array): void;
  close(): void;
}

interface LineEvents {
  readonly onAnswer: () => void;
  /** Nobody has the port, or nobody can reach it. */
  readonly onError: (error: NodeJS.ErrnoException) => void;
}

function udpLine({ host, port }: Address, { onAnswer, onError }: LineEvents): Line {
  // Connected, so that the system tells us at once when nobody has the port.
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  let isConnected = false;
  socket.on('error', onError);
  socket.on('message', onAnswer);
  socket.connect(port, host, () => (isConnected = true));
  return {
    send: (question) => {
      if (isConnected) sendByUdp(socket, question);
    },
    close: () => socket.close(),
  };
}

/** @param socket connected to the server */
function sendByUdp(socket: UdpSocket, question: (own: Address) => Uint8Array): void {
  const { address: host, port } = socket.address();
  socket.send(question({ host, port }), () => undefined); // an error event tells what matters
}

function tcpLine(server: Address, { onAnswer, onError }: LineEvents): Line {
  let socket: Socket | undefined;
  return {
    send: (question) => {
      if (socket?.readyState === 'open')
        socket.write(question({ host: socket.localAddress ?? '', port: socket.localPort ?? 0 }));
      // A server may close a connection that it finds idle, so only a refused one says that it is dead.
      else if (socket === undefined || socket.destroyed)
        socket = connect({ host: server.host, port: server.port })
          .on('data', onAnswer)
          .on('error', (error: NodeJS.ErrnoException) => {
            if (error.code === 'ECONNREFUSED') onError(error);
          });
    },
    close: () => socket?.destroy(),
  };
}

/** Each question is a connection, which is closed when it has opened. */
function newConnections({ host, port }: Address, { onAnswer, onError }: LineEvents): Line {
  let socket: Socket | undefined;
  return {
    send: () => {
      if (socket?.destroyed === false) return;
      socket = connect({ host, port, timeout: answerLimitMs })
        .on('timeout', () => socket?.destroy())
        .on('connect', () => {
          onAnswer();
          socket?.destroy();
        })
        .on('error', onError);
    },
    close: () => socket?.destroy(),
  };
}

/**
 * How to see whether a SIP server works: its port is open, and it answers OPTIONS, unless it never does. To be called again and again.
 */
export function sipServerCheck(server: Address): () => Promise<boolean> {
  let hasAnswered = false;
  return async () => {
    const socket = createSocket(server.host.includes(':') ? 'udp6' : 'udp4');
    const result = await new Promise<'answer' | 'silence' | 'closed'>((resolve) => {
      socket.on('error', () => resolve('closed'));
      socket.on('message', () => resolve('answer'));
      socket.connect(server.port, server.host, () => sendByUdp(socket, (own) => sipQuestion(server, own)));
      setTimeout(() => resolve('silence'), answerLimitMs).unref();
    });
    socket.close();
    hasAnswered ||= result === 'answer';
    return result === 'answer' || (result === 'silence' && !hasAnswered);
  };
}
