// One end of the load in its own process, which obeys its parent.
//   arguments: the kind of peer (sctp, sctp-all-networks, socket, socket-koffi or tcp), and its host's address
import { cpuMs } from '../measures.ts';
import { SctpPeer } from './sctp-peer.ts';
import { SocketPeer } from './socket-peer.ts';
import { TcpPeer } from './tcp-peer.ts';
import { MessageCount } from './load-peer.ts';
import type { LoadAddress, LoadPeer, Usage } from './load-peer.ts';
import type { Order } from './orders.ts';

const [kind = '', host = ''] = process.argv.slice(2);
const linkOptions = { 'sctp-all-networks': { addresses: ['0.0.0.0'] } }[kind] ?? {
  mtuBytes: 1_500,
};
const manyPeer = kind.startsWith('sctp') ? new SctpPeer(linkOptions) : undefined;
const peer: LoadPeer = manyPeer ?? (kind === 'tcp' ? new TcpPeer(host) : new SocketPeer(host));
const received = new MessageCount();
peer.onMessages((count) => received.add(count));

process.on('message', (order: Order) => void obey(order).then((answer) => process.send?.(answer ?? null)));
process.on('disconnect', () => process.exit(0)); // so that --cpu-prof gets written
if (!process.connected) process.exit(0); // the parent has ended while this process started

async function obey(order: Order): Promise<LoadAddress | Usage | number | undefined> {
  switch (order.do) {
    case 'listen':
      return await peer.listen();
    case 'connect':
      await peer.connect(order.to);
      return undefined;
    case 'send':
      return await measure(() => peer.send(order.count, order.messageBytes));
    case 'expect':
      return await received.reach(order.count);
    case 'open-many':
      return await measure(() => manyPeer?.openMany(order.to, order.count));
    case 'cpu':
      return cpuMs();
  }
}

async function measure(work: () => Promise<void> | undefined): Promise<Usage> {
  const startMs = performance.now();
  const cpuStartMs = cpuMs();
  await work();
  return { elapsedMs: performance.now() - startMs, cpuMs: cpuMs() - cpuStartMs };
}
