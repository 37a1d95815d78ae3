import { NodeHost, RawLink, SctpEndpoint } from '@rserpool/sctp';
import type { AssociationHandler, ReceivedMessage } from '@rserpool/sctp';
import { kernelAnswersSctp, lacks } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, it } from 'vitest';
import { CLibrary } from '../src/linux/c-library.ts';
import { RawIpSocket } from '../src/sctp-raw/raw-ip-socket.ts';

/** The reason why this machine cannot run these tests. */
async function missing(): Promise<string | undefined> {
  try {
    RawIpSocket.openWith(await CLibrary.open()).close();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

const isSkipped = kernelAnswersSctp() || lacks(await missing());
const open: (() => void)[] = [];
afterEach(() => {
  for (const close of open.splice(0)) close();
});

async function socket(): Promise<RawIpSocket> {
  const opened = RawIpSocket.openWith(await CLibrary.open());
  open.push(() => opened.close());
  return opened;
}

interface Packet {
  readonly bytes: readonly number[];
  readonly localAddress: string;
  readonly remoteAddress: string;
}

/** From port 7 to port 9, without chunks, so that other listeners ignore it. */
const packet = Uint8Array.of(0, 7, 0, 9, 1, 2, 3, 4, 0, 0, 0, 0);

describe('raw IP socket', () => {
  it.skipIf(isSkipped).each([
    ['IPv4', '127.0.0.1', '127.0.0.2'],
    ['IPv6', '::1', '::1'],
  ])('carries a packet over %s, and reports both addresses', async (_family, from, to) => {
    const [sender, receiver] = [await socket(), await socket()];
    const received = new Promise<Packet>((resolve) => {
      receiver.listen((bytes, localAddress, remoteAddress) => {
        resolve({ bytes: [...bytes], localAddress, remoteAddress });
      });
    });
    sender.send(packet, from, to);
    expect(await received).toEqual({ bytes: [...packet], localAddress: to, remoteAddress: from });
  });

  it.skipIf(isSkipped)('drops packets that cannot be sent', async () => {
    const sender = await socket();
    expect(() => sender.send(packet, '203.0.113.1', '127.0.0.1')).not.toThrow();
    expect(() => sender.send(packet, '127.0.0.1', 'nowhere')).not.toThrow();
    sender.close();
    expect(() => sender.send(packet, '127.0.0.1', '127.0.0.2')).not.toThrow();
  });

  it.skipIf(isSkipped)("carries associations of the project's own stack", async () => {
    const host = new NodeHost();
    const server = new RawLink(await socket(), { localAddresses: ['127.0.0.2', '127.0.0.3'] });
    const client = new RawLink(await socket(), { localAddresses: ['127.0.0.1'] });
    const handler = (onMessage: (message: ReceivedMessage) => void): AssociationHandler => ({
      onUp: () => undefined,
      onMessage,
      onWritable: () => undefined,
      onDown: () => undefined,
    });
    const serverEndpoint = new SctpEndpoint(host, server, {
      port: 3_863,
      accept: (association) => handler(({ data }) => void association.send({ data, payloadProtocolId: 11 })),
    });
    server.attach(3_863, serverEndpoint);
    const clientEndpoint = new SctpEndpoint(host, client, { port: 50_000 });
    client.attach(50_000, clientEndpoint);
    open.unshift(
      () => clientEndpoint.close(),
      () => serverEndpoint.close(),
    );
    const data = Uint8Array.from({ length: 60_000 }, (_, index) => index);
    const echo = await new Promise<ReceivedMessage>((resolve) => {
      clientEndpoint.connect({ addresses: ['127.0.0.2'], port: 3_863 }, handler(resolve)).send({ data });
    });
    expect(echo.data).toEqual(data);
    expect(echo.payloadProtocolId).toBe(11);
  });
});
