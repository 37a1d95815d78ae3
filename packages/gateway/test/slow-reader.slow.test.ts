import { EventEmitter, once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sendQueueOf } from '../src/proxy/send-queue.ts';
import { watchResponse } from '../src/proxy/stalled-body.ts';
import { listen, open } from './pools.ts';

test.skipIf(lacks(missingLinux('/proc/net/tcp')))(
  "a client that reads only from the system's buffer has not stalled",
  async () => {
    const server = createServer();
    const client = open(await listen(server));
    const [socket] = (await once(server, 'connection')) as [Socket];
    onTestFinished(() => void socket.destroy());
    socket.write(Buffer.alloc(32_000_000));
    await until(async () => expect(await sendQueueOf(socket)).toMatch(/[1-9A-F]/));

    // A response that never drains, and whose timers only the test fires.
    const answer = Object.assign(new EventEmitter(), { headers: {} });
    const response = Object.assign(new EventEmitter(), {
      writableLength: 1,
      req: { socket, complete: true },
    });
    const onStalled = vi.fn();
    const timers = vi.spyOn(globalThis, 'setTimeout');
    watchResponse({ timeoutMs: 3_600_000 }, answer as never, response as never, onStalled);
    const [halfway, limit] = timers.mock.calls.map(([fire]) => fire);
    const restarted = vi.spyOn(timers.mock.results[1]?.value as NodeJS.Timeout, 'refresh');
    timers.mockRestore();
    onTestFinished(() => void response.emit('close'));

    halfway?.();
    await sendQueueOf(socket);
    client.resume();
    await until(() => expect(client.bytesRead).toBe(32_000_000));
    await until(async () => expect(await sendQueueOf(socket)).toMatch(/^0+$/));
    limit?.();
    await until(() => expect(restarted).toHaveBeenCalled());
    expect(onStalled).not.toHaveBeenCalled();

    await until(() => {
      // The system's table can skip a row while it changes, which costs a further round.
      if (restarted.mock.calls.length > 0) {
        restarted.mockClear();
        halfway?.();
        limit?.();
      }
      expect(onStalled).toHaveBeenCalledWith('client', 3_600_000);
    });
  },
);
