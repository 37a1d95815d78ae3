// The SIP server, which sends all audio back, and the callers. They have a process of their own, since each of its pauses counts as the dispatcher's.
import type { Socket } from 'node:dgram';
import { AnsweringServer } from '@rserpool/sara';
import { audioDescription } from '../../packages/sara/src/demo/answering-server.ts';
import { SipClient, host, openSocket } from './sip-client.ts';

export type TalkersOrder = { readonly calls: number } | 'talk' | 'hush' | 'report';

/** Since the last order. */
export interface TalkersReport {
  /** Longest time of a packet to the server and back, which is twice through the dispatcher. */
  readonly pauseMs: number;
  /** Longest time between two packets that a caller has heard, which also shows lost ones. */
  readonly gapMs: number;
  readonly callsHeard: number;
  readonly sent: number;
  readonly heard: number;
}

const packetIntervalMs = 20;
const [proxyPort = 0, serverPort = 0] = process.argv.slice(2).map(Number);
await AnsweringServer.start({ host, port: serverPort }, 'server', () => undefined);
const client = new SipClient(await openSocket(), proxyPort);
const calls: { readonly socket: Socket; readonly port: number }[] = [];
/** When each caller last heard a packet. */
const callsHeard = new Map<Socket, number>();
let [pauseMs, gapMs, sent, heard] = [0, 0, 0, 0];
let timer: NodeJS.Timeout | undefined;

async function dial(): Promise<void> {
  const socket = await openSocket();
  const offer = audioDescription({ host, port: socket.address().port });
  const answer = await client.ask('INVITE', `caller${calls.length}`, offer);
  socket.on('message', (packet) => {
    pauseMs = Math.max(pauseMs, performance.now() - packet.readDoubleBE(12));
    gapMs = Math.max(gapMs, performance.now() - (callsHeard.get(socket) ?? Infinity));
    callsHeard.set(socket, performance.now());
    heard++;
  });
  calls.push({ socket, port: Number(/m=audio (\d+)/.exec(answer)?.[1]) });
}

/** Each call says 20 ms of G.711 at a moment of its own. */
function talk(): void {
  const startMs = performance.now();
  let turn = 0;
  timer = setInterval(() => {
    const due = ((performance.now() - startMs) / packetIntervalMs) * calls.length;
    for (turn = Math.max(turn, Math.floor(due) - calls.length); turn < due; turn++, sent++) {
      const packet = Buffer.allocUnsafe(172).fill(0x80);
      packet.writeDoubleBE(performance.now(), 12);
      const call = calls[turn % calls.length];
      call?.socket.send(packet, call.port, host);
    }
  }, 1);
}

async function obey(order: TalkersOrder): Promise<void> {
  if (order === 'talk') talk();
  else if (order === 'hush') clearInterval(timer);
  else if (order !== 'report') while (calls.length < order.calls) await dial();
  process.send?.({ pauseMs, gapMs, callsHeard: callsHeard.size, sent, heard } satisfies TalkersReport);
  callsHeard.clear();
  pauseMs = gapMs = sent = heard = 0;
}

process.on('message', (order: TalkersOrder) => void obey(order));
process.on('disconnect', () => process.exit());
process.send?.('ready');
