// One of the three machines of the benchmark: 'speaker', 'relay' or 'listener'. It obeys its parent.
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { NodeHost, silent } from 'rserpool';
import { KernelFlows } from '../../packages/sara/src/forwarding/linux/kernel-flows.ts';
import { MediaPorts } from '../../packages/sara/src/forwarding/relay/media-ports.ts';
import type { Call } from '../../packages/sara/src/sessions/call.ts';
import { CallTable } from '../../packages/sara/src/sessions/call-table.ts';
import { cpuMs } from '../measures.ts';

/** Streams, all of one call. */
const streams = 100;
const speakerPort = 10_000;
const listenerPort = 12_000;
const relayPort = 20_000;
/** 20 ms of G.711 with its RTP header. */
const packet = new Uint8Array(172);

export interface PartyOptions {
  readonly role: 'speaker' | 'relay' | 'listener';
  readonly dataPlane: 'direct' | 'proxy' | 'kernel';
  readonly hosts: Readonly<Record<'speaker' | 'relay' | 'listener', string>>;
}

/** What happened since the last report. */
export interface PartyReport {
  readonly packets: number;
  readonly cpuMs: number;
}

const { role, dataPlane, hosts } = JSON.parse(process.argv[2] ?? '') as PartyOptions; // written by run.ts
let packets = 0;

async function openPorts(first: number): Promise<readonly Socket[]> {
  const sockets = Array.from({ length: streams }, () =>
    createSocket({ type: 'udp4', recvBufferSize: 1 << 20 }),
  );
  for (const [index, socket] of sockets.entries()) {
    socket.on('message', () => packets++);
    await once(socket.bind(first + index), 'listening');
  }
  return sockets;
}

async function startRelay(): Promise<void> {
  const call: Call = {
    ...{ id: 'call', state: 'established', clientTag: '', serverTag: '', serverUri: '', request: [] },
    client: { host: hosts.speaker, port: 5060 },
    server: { host: hosts.listener, port: 5060, elementId: 1 },
    streams: Array.from({ length: streams }, (_, index) => ({
      port: relayPort + 4 * index,
      client: { rtp: { host: hosts.speaker, port: speakerPort + index } },
      server: { rtp: { host: hosts.listener, port: listenerPort + index } },
    })),
  };
  const flows = dataPlane === 'kernel' ? await KernelFlows.open(hosts.relay, hosts.relay, silent) : undefined;
  const calls = new CallTable(new NodeHost(silent), {
    onCall: (changed) => flows?.update(changed),
    onCallGone: () => undefined,
    onPortsFree: () => undefined,
  });
  calls.put(call);
  const inUse = call.streams.map(({ port }) => port);
  const ports = {
    address: { host: hosts.relay, port: 5060 },
    innerHost: hosts.relay,
    first: relayPort,
    last: 30_000,
    reuseAddress: false,
    startsAnywhere: false,
    inUse,
  };
  await new MediaPorts(ports, (port, from) => {
    packets++;
    return calls.route(port, from);
  }).takeOver();
}

/** Each stream says something every 20 ms, or more often if that is not enough. */
async function speak(
  sockets: readonly Socket[],
  packetsPerSecond: number,
  durationMs: number,
): Promise<void> {
  const startMs = performance.now();
  let sent = 0;
  for (let passedMs = 0; passedMs < durationMs; passedMs = performance.now() - startMs) {
    for (const due = (passedMs * packetsPerSecond) / 1_000; sent < due; sent++)
      sockets[sent % streams]?.send(packet);
    await sleep(1);
  }
  packets += sent;
}

const sockets = role === 'relay' ? [] : await openPorts(role === 'speaker' ? speakerPort : listenerPort);
if (role === 'relay') await startRelay();
if (role === 'speaker')
  for (const [index, socket] of sockets.entries()) {
    if (dataPlane === 'direct') socket.connect(listenerPort + index, hosts.listener);
    else socket.connect(relayPort + 4 * index, hosts.relay);
    await once(socket, 'connect');
  }
let cpuBeforeMs = cpuMs();
process.on(
  'message',
  (order: { readonly packetsPerSecond: number; readonly durationMs: number } | 'report') => {
    const report = (): void => {
      process.send?.({ packets, cpuMs: cpuMs() - cpuBeforeMs } satisfies PartyReport);
      packets = 0;
      cpuBeforeMs = cpuMs();
    };
    if (order === 'report') report();
    else void speak(sockets, order.packetsPerSecond, order.durationMs).then(report);
  },
);
process.on('disconnect', () => process.exit());
process.send?.('ready');
