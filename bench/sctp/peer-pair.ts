import { freePorts } from '@rserpool/testkit';
import { BenchProcess } from '../bench-process.ts';
import { loopback, withoutKoffi } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { UsrsctpPeer } from '../../packages/sctp/test/usrsctp/usrsctp-peer.ts';
import type { LoadAddress, Usage } from './load-peer.ts';
import type { Order } from './orders.ts';

/** One end of the load. */
export class LoadProcess extends BenchProcess {
  /** @param kind as in peer-process.ts */
  constructor(kind: string, { address, within } = loopback.server) {
    const options = kind === 'socket' ? [withoutKoffi] : [];
    super(new URL('./peer-process.ts', import.meta.url), [kind, address], options, within);
  }

  tell<Answer>(order: Order): Promise<Answer> {
    return this.ask(order);
  }
}

export interface Measured {
  readonly sender: Usage;
  readonly receiver: Usage;
}

/** A connected sender and receiver, each in its own process. */
export interface PeerPair {
  /** `count` messages from one to the other. */
  run(count: number, messageBytes: number): Promise<Measured>;
  stop(): Promise<void>;
}

/** Replaces the receiver's address for the sender, for example by that of a relay. */
export type Detour = (address: LoadAddress) => Promise<LoadAddress>;

/** Only ends a run that hangs. */
const longestRunMs = 300_000;

const direct: Detour = (address) => Promise.resolve(address);

/** Ours, or TCP. @param kind as in peer-process.ts */
export async function nodePair(kind: string, hosts: Hosts, detour = direct): Promise<PeerPair> {
  const receiver = new LoadProcess(kind, hosts.server);
  const sender = new LoadProcess(kind, hosts.client);
  const address = await receiver.tell<LoadAddress>({ do: 'listen' });
  await sender.tell({ do: 'connect', to: await detour({ ...address, addresses: [hosts.server.address] }) });
  return {
    run: async (count, messageBytes) => {
      const [received, sent] = await Promise.all([
        receiver.tell<Usage>({ do: 'expect', count }),
        sender.tell<Usage>({ do: 'send', count, messageBytes }),
      ]);
      return { sender: sent, receiver: received };
    },
    stop: async () => {
      await sender.stop();
      await receiver.stop();
    },
  };
}

/** usrsctp on both sides. @param options further ones of usrsctp-peer.c for both */
export async function usrsctpPair(
  program: string,
  options: readonly string[],
  hosts: Hosts,
  detour = direct,
): Promise<PeerPair> {
  const [receiverUdpPort = 0, senderUdpPort = 0] = await freePorts(2);
  const port = 5_001;
  const start = (udpPort: number, { address, within }: Hosts['server']): Promise<UsrsctpPeer> =>
    UsrsctpPeer.start(
      program,
      ['--port', `${port}`, '--udp-port', `${udpPort}`, '--address', address, '--listen', ...options],
      within,
    );
  const receiver = await start(receiverUdpPort, hosts.server);
  const sender = await start(senderUdpPort, hosts.client);
  const { udpPort } = await detour({ port, udpPort: receiverUdpPort });
  await sender.ask(`connect ${hosts.server.address} ${port} ${udpPort}`, 'up');
  return {
    run: async (count, messageBytes) => {
      await receiver.ask(`expect ${count}`, 'expecting');
      sender.tell(`send ${count} ${messageBytes} 1 0`);
      const [received, sent] = [
        await receiver.next('received', () => true, longestRunMs),
        await sender.next('sent', () => true, longestRunMs),
      ];
      return { sender: usageOf(sent), receiver: usageOf(received) };
    },
    stop: async () => {
      for (const peer of [sender, receiver]) {
        peer.kill();
        await peer.gone();
      }
    },
  };
}

export function usageOf(event: Readonly<Record<string, unknown>>): Usage {
  return { elapsedMs: Number(event['elapsedMs']), cpuMs: Number(event['cpuMs']) };
}
