import { PassThrough } from 'node:stream';
import type { Association, AssociationHandler } from '@rserpool/pool-engine';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { maxKeepMs } from '../src/conversation.ts';
import { Link } from '../src/private-pool/link.ts';

/** Has the size of each message, and then why the association has ended. */
function recorder(): AssociationHandler & { readonly seen: unknown[] } {
  const seen: unknown[] = [];
  return {
    seen,
    onUp: () => undefined,
    onMessage: ({ data }) => seen.push(data.length),
    onWritable: () => seen.push('writable'),
    onDown: (reason) => seen.push(reason),
  };
}

/** @param change what happens to the bytes on their way to the worker */
function linked(change = (chunk: Buffer): readonly Buffer[] => [chunk]) {
  const [written, arriving, back] = [new PassThrough(), new PassThrough(), new PassThrough()];
  written.on('data', (chunk: Buffer) => change(chunk).forEach((part) => arriving.write(part)));
  const [run, worker] = [new Link(back, written), new Link(arriving, back)];
  const accepted: { association: Association; seen: unknown[] }[] = [];
  worker.accept = (association) => {
    const handler = recorder();
    accepted.push({ association, seen: handler.seen });
    return handler;
  };
  onTestFinished(() => [run, worker].forEach((link) => link.end()));
  return { run, worker, accepted };
}

const message = (sizeBytes: number) => ({
  payloadProtocolId: 1,
  streamId: 0,
  data: Buffer.alloc(sizeBytes, 7),
});

test('messages arrive whole, however the stream is cut, and before the end', async () => {
  const { run, accepted } = linked((chunk) => Array.from(chunk, (byte) => Buffer.of(byte)));
  const handler = recorder();
  const association = run.connect(handler);
  for (const size of [1, 300]) association.send(message(size));
  association.close();
  await until(() => expect([accepted[0]?.seen, handler.seen]).toEqual([[1, 300, 'closed'], ['closed']]));
  expect(run.sessions).toBe(0);
});

test('a session that does not read slows its sender, and no other session', async () => {
  const { run, accepted } = linked();
  const handler = recorder();
  const [stuck, other] = [run.connect(handler), run.connect(recorder())];
  await until(() => expect(accepted.length).toBe(2));
  accepted[0]?.association.pause();
  let sent = 1;
  while (stuck.send(message(60_000))) sent++;
  other.send(message(5));
  await until(() => expect(accepted[1]?.seen).toEqual([5]));
  expect([accepted[0]?.seen, handler.seen]).toEqual([[], []]);
  accepted[0]?.association.resume();
  await until(() => expect(handler.seen).toEqual(['writable']));
  expect(accepted[0]?.seen).toHaveLength(sent);
});

test('a message into which another program has written is never delivered', async () => {
  const { run, accepted } = linked((chunk) =>
    chunk.length < 100
      ? [chunk]
      : [chunk.subarray(0, 50), Buffer.from('You have mail\n'), chunk.subarray(50)],
  );
  run.connect(recorder()).send(message(100));
  await until(() => expect(accepted[0]?.seen).toEqual(['lost']));
});

test('a silent link keeps its sessions for ten minutes', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const link = new Link(new PassThrough(), new PassThrough());
  const handler = recorder();
  link.connect(handler);
  vi.advanceTimersByTime(maxKeepMs);
  expect([link.isOverdue, link.sessions]).toEqual([true, 1]);
  vi.advanceTimersByTime(2_000);
  await until(() => expect(handler.seen).toEqual(['lost']));
});
