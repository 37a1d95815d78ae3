import { createSocket } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import { FrameSocket } from '@rserpool/transport';
import type { FilterInstruction } from '@rserpool/transport';
import { addressText, isPort } from '../../sessions/address.ts';
import type { Address } from '../../sessions/address.ts';
import { SentDatagrams, hostNumber, udpProtocol } from './ip-packets.ts';

/** UDP port at which dispatchers take reports, at the addresses of their machines. */
export const reportPort = 7061;

/**
 * Sends dispatchers a copy of each datagram that a SIP server on this machine sends from the shared address. That is the paper's
 * inspection at the gateway.
 * @param dispatchers their machines
 * @returns ends it
 * @throws TransportError without Linux, koffi or CAP_NET_RAW
 */
export async function reportSentSip(shared: Address, dispatchers: readonly string[]): Promise<() => void> {
  const socket = createSocket('udp4')
    .on('error', () => undefined)
    .unref();
  const devices = Object.entries(networkInterfaces()).filter(
    ([name, all]) =>
      !name.includes(':') && all?.some(({ internal, family }) => !internal && family === 'IPv4'),
  );
  const taps = await Promise.all(
    devices.map(([name]) => {
      const datagrams = new SentDatagrams();
      return FrameSocket.open(name, sentFrom(shared), 0xffff, (frame) => {
        const sent = datagrams.take(frame);
        if (sent === undefined) return;
        const report = [Buffer.from(`SARA/1 ${addressText(sent.to)}\r\n`), sent.data];
        for (const host of dispatchers) socket.send(report, reportPort, host);
      });
    }),
  );
  return () => {
    for (const each of [...taps, socket]) each.close();
  };
}

/** @returns undefined for anything else, such as another version */
export function readReport(report: Buffer): { readonly client: Address; readonly data: Buffer } | undefined {
  const [head, host = '', port] = /^SARA\/1 ([\d.]+):(\d+)\r\n/.exec(report.toString('latin1', 0, 32)) ?? [];
  if (head === undefined || !isPort(Number(port))) return undefined;
  return { client: { host, port: Number(port) }, data: report.subarray(head.length) };
}

function sentFrom({ host, port }: Address): readonly FilterInstruction[] {
  const packetType = 0xfffff004;
  return [
    [0x20, 0, 0, packetType],
    [0x15, 0, 11, 4], // leaves this machine
    [0x28, 0, 0, 12],
    [0x15, 0, 9, 0x0800], // IPv4
    [0x20, 0, 0, 26],
    [0x15, 0, 7, hostNumber(host)],
    [0x30, 0, 0, 23],
    [0x15, 0, 5, udpProtocol],
    [0x28, 0, 0, 20],
    [0x45, 4, 0, 0x1fff], // the rest of a fragmented packet has no port
    [0xb1, 0, 0, 14], // length of the IP header
    [0x48, 0, 0, 14],
    [0x15, 1, 0, port],
    [0x06, 0, 0, 0],
    [0x06, 0, 0, 0xffff],
  ];
}
