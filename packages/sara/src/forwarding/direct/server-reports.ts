import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { FrameSocket } from '@rserpool/transport';
import type { FilterInstruction } from '@rserpool/transport';
import { ProblemLog } from '../../problem-log.ts';
import { addressText, isPort } from '../../sessions/address.ts';
import type { Address } from '../../sessions/address.ts';
import { SentDatagrams, hostNumber, udpProtocol } from './ip-packets.ts';

/** UDP port at which dispatchers take reports, at the addresses of their machines. */
export const reportPort = 7061;
/** How often it looks for interfaces that are new, or have come back. */
const rescanMs = 1_000;

/**
 * Sends dispatchers a copy of each datagram that a SIP server on this machine sends from the shared address. That is the paper's
 * inspection at the gateway.
 * @param dispatchers their machines
 * @returns ends it
 * @throws TransportError without Linux, koffi or CAP_NET_RAW
 */
export async function reportSentSip(
  shared: Address,
  dispatchers: readonly string[],
  log: Log = silent,
): Promise<() => void> {
  const socket = createSocket('udp4').unref();
  const receivers = dispatchers.map((host) => ({
    host,
    problems: new ProblemLog(log, `report SIP to ${host}`),
  }));
  const taps = new Taps(shared, log, ({ to, data }) => {
    const report = [Buffer.from(`SARA/1 ${addressText(to)}\r\n`), data];
    for (const { host, problems } of receivers)
      socket.send(report, reportPort, host, (error) =>
        error === null ? problems.onSuccess() : problems.onFailure(error),
      );
  });
  const close = (): void => {
    taps.close();
    socket.close();
  };
  try {
    socket.on('error', () => undefined); // nothing is received, and each send has its callback
    const listening = once(socket, 'listening');
    socket.bind(0);
    await listening;
    await taps.start();
  } catch (error) {
    close();
    throw error;
  }
  return close;
}

type OnSent = (sent: { readonly to: Address; readonly data: Buffer }) => void;

/** Copies the datagrams that leave from an address, at each interface that the machine has now. */
class Taps {
  readonly #filter: readonly FilterInstruction[];
  readonly #onSent: OnSent;
  readonly #problems: ProblemLog;
  /** By the name of their interface. */
  readonly #sockets = new Map<string, FrameSocket>();
  #isClosed = false;

  constructor(source: Address, log: Log, onSent: OnSent) {
    this.#filter = sentFrom(source);
    this.#onSent = onSent;
    this.#problems = new ProblemLog(log, "copy the server's SIP");
  }

  async start(): Promise<void> {
    await this.#scan();
    this.#scanLater();
  }

  close(): void {
    this.#isClosed = true;
    for (const name of this.#sockets.keys()) this.#remove(name);
  }

  #scanLater(): void {
    const scan = (): void => {
      if (this.#isClosed) return;
      void this.#scan()
        .then(
          () => this.#problems.onSuccess(),
          (error: unknown) => this.#problems.onFailure(error),
        )
        .then(() => this.#scanLater());
    };
    setTimeout(scan, rescanMs).unref();
  }

  async #scan(): Promise<void> {
    const names = Object.entries(networkInterfaces())
      .filter(([, all]) => all?.some(({ internal, family }) => !internal && family === 'IPv4'))
      .map(([name]) => name)
      .filter((name) => !name.includes(':') && !this.#sockets.has(name));
    const results = await Promise.allSettled(names.map((name) => this.#add(name)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  async #add(name: string): Promise<void> {
    const datagrams = new SentDatagrams();
    const onFrame = (frame: Uint8Array): void => {
      const sent = datagrams.take(frame);
      if (sent !== undefined) this.#onSent(sent);
    };
    this.#sockets.set(
      name,
      await FrameSocket.open(name, this.#filter, 0xffff, onFrame, () => this.#remove(name)),
    );
    if (this.#isClosed) this.#remove(name);
  }

  #remove(name: string): void {
    this.#sockets.get(name)?.close();
    this.#sockets.delete(name);
  }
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
