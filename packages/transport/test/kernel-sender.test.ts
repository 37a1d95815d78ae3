import type { Message } from '@rserpool/pool-engine';
import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { beforeEach, describe, expect, it } from 'vitest';
import { defaultTransportLimits } from '../src/limits.ts';
import { Errno } from '../src/linux/c-library.ts';
import { KernelSender } from '../src/sctp-kernel/kernel-sender.ts';
import type { SendingSocket } from '../src/sctp-kernel/kernel-sender.ts';
import type { SendInfo } from '../src/sctp-kernel/kernel-socket.ts';

/** Simulates a send buffer, which accepts messages until it is full. The test empties it. */
class FakeKernel implements SendingSocket {
  readonly sent: (SendInfo & { readonly size: number; readonly more: boolean })[] = [];
  readonly buffers: number[] = [];
  readonly ends: number[] = [];
  queued = 0;
  bufferBytes = 1_000_000;
  /** Result of every further `send`. */
  refusal: number | undefined;

  send(data: Uint8Array, info: SendInfo, more: boolean): number {
    if (this.refusal !== undefined) return this.refusal;
    if (this.queued >= this.bufferBytes) return Errno.again;
    this.queued += 1_000 + data.length;
    this.sent.push({ ...info, size: data.length, more });
    return data.length;
  }

  end(_associationId: number, flags: number): void {
    this.ends.push(flags);
  }

  queuedBytes(): number {
    return this.queued;
  }

  setSendBuffer(bytes: number): void {
    this.bufferBytes = bytes;
    this.buffers.push(bytes);
  }
}

const endOfAssociation = 0x200;
const limits = { ...defaultTransportLimits, highWaterBytes: 300_000, lowWaterBytes: 100_000 };

let kernel: FakeKernel;
let sender: KernelSender;
let rooms: number;
let refusals: string[];

beforeEach(() => {
  kernel = new FakeKernel();
  rooms = 0;
  refusals = [];
  sender = new KernelSender({
    limits,
    sendBufferBytes: 1_000_000,
    onWatch: () => undefined,
    onRoom: () => {
      rooms += 1;
    },
    onRefused: (text) => {
      refusals.push(text);
    },
  });
});

function message(sizeBytes: number, streamId = 0): Message {
  return { payloadProtocolId: 11, streamId, data: new Uint8Array(sizeBytes) };
}

async function turn(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
}

describe('the sender of a kernel association', () => {
  it('waits until the association is up, and then sends messages in order, with increasing numbers', async () => {
    for (const size of [1, 2, 3]) sender.add(message(size));
    await turn();
    expect(kernel.sent).toEqual([]);
    sender.start(kernel, 7);
    await turn();
    expect(kernel.sent.map(({ size, context, associationId }) => [size, context, associationId])).toEqual([
      [1, 0, 7],
      [2, 1, 7],
      [3, 2, 7],
    ]);
  });

  it('bundles up to 16 messages or one packet, and does not let the last message wait', async () => {
    sender.start(kernel, 1);
    for (let count = 0; count < 20; count += 1) sender.add(message(10));
    for (let count = 0; count < 3; count += 1) sender.add(message(700));
    await turn();
    const lastOfBundle = kernel.sent.flatMap(({ more }, index) => (more ? [] : [index]));
    expect(lastOfBundle).toEqual([15, 21, 22]);
  });

  it('holds a message behind a fence until the kernel has no earlier one', async () => {
    sender.start(kernel, 1);
    sender.add(message(1));
    sender.fence();
    sender.add(message(2, 1));
    sender.close();
    await new Promise((resolve) => setTimeout(resolve, 5));
    expect([kernel.sent.map(({ size, more }) => [size, more]), kernel.ends]).toEqual([[[1, false]], []]);
    kernel.queued = 0;
    await until(() => kernel.ends.length > 0);
    expect(kernel.sent.map(({ size }) => size)).toEqual([1, 2]);
  });

  it('waits while the kernel has no room, and then continues', async () => {
    kernel.bufferBytes = 5_000;
    sender.start(kernel, 1);
    for (let count = 0; count < 8; count += 1) expect(sender.add(message(1_000))).toBe(true);
    await turn();
    expect([kernel.sent.length, sender.wantsWritable, sender.waiting.length]).toEqual([3, true, 5]);
    kernel.queued = 0;
    sender.writable();
    expect([kernel.sent.length, sender.wantsWritable, sender.waiting.length]).toEqual([6, true, 2]);
    kernel.queued = 0;
    sender.writable();
    expect([kernel.sent.length, sender.wantsWritable, sender.waiting.length]).toEqual([8, false, 0]);
    expect(kernel.sent.map(({ context }) => context)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
  });

  it('counts unacknowledged messages: above the high water mark, the caller waits for the low one', async () => {
    sender.start(kernel, 1);
    const answers = [1, 2, 3, 4].map(() => sender.add(message(90_000)));
    expect(answers).toEqual([true, true, true, false]);
    await turn();
    expect([kernel.sent.length, rooms, sender.wantsWritable]).toEqual([4, 0, true]);
    expect(kernel.bufferBytes).toBe(100_000); // the socket becomes writable when less than that is left
    kernel.queued = 99_000;
    sender.writable();
    expect([rooms, sender.wantsWritable, kernel.bufferBytes]).toEqual([1, false, 1_000_000]);
  });

  it('never makes the caller wait if the peer is fast', async () => {
    sender.start(kernel, 1);
    for (let count = 0; count < 20; count += 1) {
      expect(sender.add(message(90_000))).toBe(true);
      await turn();
      kernel.queued = 0;
    }
  });

  it('keeps the remaining messages when the peer has shut down, and lets nobody wait for room', async () => {
    kernel.bufferBytes = 1;
    sender.start(kernel, 1);
    for (let count = 0; count < 5; count += 1) sender.add(message(90_000));
    await turn();
    expect([kernel.sent.length, rooms]).toEqual([1, 0]);
    kernel.refusal = Errno.shutdown;
    sender.writable();
    expect([sender.waiting.length, rooms, sender.wantsWritable]).toEqual([4, 1, false]);
    expect(sender.add(message(90_000))).toBe(true);
    expect(sender.waiting.length).toBe(5);
    expect(refusals).toEqual([]);
  });

  it.skipIf(lacks(missingPosix('POSIX error numbers')))(
    'reports a message that the kernel will never accept',
    async () => {
      kernel.refusal = Errno.invalid;
      sender.start(kernel, 1);
      sender.add(message(10, 999));
      await turn();
      expect(refusals).toEqual(['message of 10 bytes on stream 999: EINVAL']);
    },
  );

  it('ends the association after all messages', async () => {
    kernel.bufferBytes = 1;
    sender.start(kernel, 1);
    sender.add(message(10));
    sender.add(message(10));
    sender.close();
    await turn();
    await turn();
    expect([kernel.sent.length, kernel.ends]).toEqual([1, []]);
    kernel.queued = 0;
    sender.writable();
    expect([kernel.sent.length, kernel.ends]).toEqual([2, [endOfAssociation]]);
  });
});
