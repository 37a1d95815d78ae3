import { freePorts } from '@rserpool/testkit';
import { UsrsctpPeer } from '../../packages/sctp/test/usrsctp/usrsctp-peer.ts';
import type { LoadAddress, Usage } from './load-peer.ts';
import { LoadProcess, usageOf } from './peer-pair.ts';
import { usrsctp } from './usrsctp.ts';

/** SCTP port of usrsctp's server. */
const port = 5_001;

/** The first batch of associations of two processes, whose code is not compiled yet, and the last one. */
export interface AssociationsRun {
  readonly cold: Opened;
  readonly warm: Opened;
}

export interface Batches {
  readonly batches: number;
  readonly associations: number;
}

export interface Opened {
  readonly elapsedMs: number;
  readonly clientCpuMs: number;
  readonly serverCpuMs: number;
}

async function firstAndLast(batches: number, open: () => Promise<Opened>): Promise<AssociationsRun> {
  const cold = await open();
  let warm = cold;
  for (let left = batches - 1; left > 0; left -= 1) warm = await open();
  return { cold, warm };
}

export async function runOurs({ batches, associations }: Batches): Promise<AssociationsRun> {
  const [server, client] = [new LoadProcess('sctp'), new LoadProcess('sctp')];
  const to = await server.tell<LoadAddress>({ do: 'listen' });
  const open = async (): Promise<Opened> => {
    const beforeMs = await server.tell<number>({ do: 'cpu' });
    const { elapsedMs, cpuMs } = await client.tell<Usage>({ do: 'open-many', to, count: associations });
    const serverCpuMs = (await server.tell<number>({ do: 'cpu' })) - beforeMs;
    return { elapsedMs, clientCpuMs: cpuMs, serverCpuMs };
  };
  const opened = await firstAndLast(batches, open);
  await client.stop();
  await server.stop();
  return opened;
}

export async function runUsrsctp({ batches, associations }: Batches): Promise<AssociationsRun> {
  const [server, client] = await usrsctpServerAndClient();
  const open = async (): Promise<Opened> => {
    const beforeMs = await usedByServer();
    const opened = await client.ask(
      `open-many ${associations} 127.0.0.1 ${port} ${server.udpPort}`,
      'opened',
    );
    const { elapsedMs, cpuMs } = usageOf(opened);
    return { elapsedMs, clientCpuMs: cpuMs, serverCpuMs: (await usedByServer()) - beforeMs };
  };
  const usedByServer = async (): Promise<number> =>
    Number((await server.peer.ask('status', 'status'))['cpuMs']);
  const opened = await firstAndLast(batches, open);
  client.kill();
  server.peer.kill();
  return opened;
}

async function usrsctpServerAndClient(): Promise<[{ peer: UsrsctpPeer; udpPort: number }, UsrsctpPeer]> {
  if (typeof usrsctp === 'string') throw new Error(usrsctp);
  const { program } = usrsctp;
  const [udpPort = 0, clientUdpPort = 0] = await freePorts(2);
  const start = (own: number): Promise<UsrsctpPeer> =>
    UsrsctpPeer.start(program, [
      ...['--port', `${port}`, '--udp-port', `${own}`, '--address', '127.0.0.1', '--listen'],
    ]);
  return [{ peer: await start(udpPort), udpPort }, await start(clientUdpPort)];
}
