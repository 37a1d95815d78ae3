import { expect, test, vi } from 'vitest';
import { RequestQueue } from '../../src/session/plain/request-queue.ts';
import { message } from './support/messages.ts';

test('a request without onSendError is given up if it cannot be sent', () => {
  const queue = new RequestQueue();
  const onReply = vi.fn();
  queue.push({ message: message('x'), onReply });
  queue.sendNext(() => {
    throw new RangeError('no such stream');
  });
  expect([onReply.mock.calls, queue.awaitsReply]).toEqual([[[undefined]], false]);
});
