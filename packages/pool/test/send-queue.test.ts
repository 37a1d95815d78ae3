import { checkMessage } from '@rserpool/pool-engine';
import type { Message, SendResult } from '@rserpool/pool-engine';
import { expect, test } from 'vitest';
import { SendQueue } from '../src/messages/send-queue.ts';

const message = (streamId: number): Message => ({ payloadProtocolId: 0, streamId, data: Uint8Array.of(1) });

test('a message that no transport can carry is refused, while other messages wait too', async () => {
  let result: SendResult = 'sent';
  const queue = new SendQueue((next) => {
    checkMessage(next, 100);
    return result;
  });
  const refused = { code: 'invalid-argument', message: expect.stringContaining('streamId') as unknown };
  await expect(queue.send(message(-1))).rejects.toMatchObject(refused);
  result = 'refused';
  const sends = [message(0), message(-1), message(1)].map((next) => queue.send(next));
  result = 'sent';
  queue.onWritable();
  const [first, wrong, last] = await Promise.allSettled(sends);
  expect([first?.status, last?.status]).toEqual(['fulfilled', 'fulfilled']);
  expect(wrong).toMatchObject({ status: 'rejected', reason: refused });
});
