import { once } from 'node:events';
import { Readable } from 'node:stream';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { partialReliability, SctpSocket, streamReset, UdpLink } from '../../src/index.ts';
import type { SocketAssociation } from '../../src/index.ts';
import { connectedPair, extensionOf } from './pair.ts';

async function nextText(association: SocketAssociation): Promise<string | undefined> {
  for await (const message of association) return message.text();
  return undefined;
}

test('both sends encode text, and reject what is not bytes', async () => {
  const { sender, receiver } = await connectedPair();
  const sendPartially = (data: unknown) =>
    Promise.resolve().then(() =>
      extensionOf(sender, partialReliability).send({ data: data as string }, { lifetimeMs: 600_000 }),
    );
  for (const send of [(data: unknown) => sender.send(data as string), sendPartially]) {
    const buffer = new ArrayBuffer(4);
    for (const wrong of [buffer, new DataView(buffer), Float32Array.of(1.5), { length: 2 }, ['a'], 7, null])
      await expect(send(wrong)).rejects.toMatchObject({ code: 'invalid-argument' });
    await send('héllo');
    await send([104, 105]);
    expect([await nextText(receiver), await nextText(receiver)]).toEqual(['héllo', 'hi']);
  }
});

test('close finishes although the loop has left, and the messages stay readable', async () => {
  const { sender, receiver } = await connectedPair();
  const sends = Array.from({ length: 50 }, () => sender.send(Buffer.alloc(100_000)));
  await nextText(receiver);
  expect(await receiver.close()).toMatchObject({ reason: 'closed', undelivered: [] });
  expect(await Readable.from(receiver).toArray()).toHaveLength(49);
  await Promise.all(sends);
});

test('close gives up on a peer that does not read, which still learns of the end', async () => {
  const { sender, receiver } = await connectedPair({ closeTimeoutMs: 200 });
  for (let count = 0; count < 50; count++) sender.send(Buffer.alloc(100_000)).catch(() => undefined);
  const ended = once(receiver, 'end');
  await expect(sender.close()).rejects.toThrow('no progress for 200 ms');
  const { undelivered } = await sender.close();
  expect(Buffer.isBuffer(undelivered[0]?.data)).toBe(true);
  expect(await ended).toMatchObject([{ reason: 'aborted' }]);
});

test('a program that never reads gets its reset and its end', async () => {
  const { sender, receiver } = await connectedPair();
  const reset = new Promise((resolve) => (extensionOf(receiver, streamReset).onPeerReset = resolve));
  for (let count = 0; count < 6; count++) await sender.send(Buffer.alloc(100_000), { streamId: 1 });
  const streams = [1];
  extensionOf(sender, streamReset).reset(streams);
  streams[0] = 2;
  expect(await reset).toEqual([1]);
  const ended = once(receiver, 'end');
  await sender.close();
  expect(await ended).toMatchObject([{ reason: 'closed' }]);
});

test('a listener that throws aborts its association, and the loop gets the cause', async () => {
  const log: string[] = [];
  const { sender, receiver } = await connectedPair({ log: (_level, event) => log.push(event) });
  const cause = new Error('no such channel');
  extensionOf(receiver, streamReset).onPeerReset = (): unknown => Promise.reject(cause);
  extensionOf(sender, streamReset).reset([1]);
  await expect(nextText(receiver)).rejects.toMatchObject({ code: 'aborted', cause });
  expect(log).toContain('listener threw');
});

test('a destroyed Readable takes no further message', async () => {
  const { sender, receiver } = await connectedPair();
  const stream = Readable.from(receiver);
  stream.read();
  await once(stream.destroy(), 'close');
  await sender.send('next');
  expect(await nextText(receiver)).toBe('next');
});

test('closing a socket again leaves its successor on the same port alone', async () => {
  const link = new UdpLink({ addresses: ['127.0.0.1'], udpPort: 0 });
  onTestFinished(() => link.close());
  const first = await SctpSocket.bind({ link, port: 7 });
  await first.close();
  const second = await SctpSocket.bind({ link, port: 7 });
  await first.close();
  await SctpSocket.connect({ host: '127.0.0.1', port: 7, udpPort: link.udpPort });
  await until(() => second.associations.size > 0);
  expect(second.associations.size).toBe(1);
  await second.close();
});
