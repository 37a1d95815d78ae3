import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { DownReason } from '@rserpool/pool-engine';
import { encodeControlFrame } from '@rserpool/wire';
import { transportLimits, transportTiming, unfinishedBytes } from '../src/limits.ts';
import { TcpAssociation } from '../src/tcp/tcp-association.ts';

/** Both ends of a connection on the loopback interface. */
async function connected(): Promise<{
  readonly here: Socket;
  readonly there: Socket;
  readonly close: () => void;
}> {
  const server = createServer({ allowHalfOpen: true });
  const accepted = new Promise<Socket>((resolve) => server.once('connection', resolve));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const here = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
  await new Promise((resolve) => here.once('connect', resolve));
  const there = await accepted;
  there.on('error', () => undefined);
  return {
    here,
    there,
    close: () => {
      server.close();
      there.destroy();
    },
  };
}

/** Counts all sockets of this process, including those of other tests. */
function openSockets(): number {
  return process.getActiveResourcesInfo().filter((resource) => resource === 'TCPSocketWrap').length;
}

test('an association that is lost while its socket is shutting down leaves no socket behind', async () => {
  const openBefore = openSockets();
  const { here, there, close } = await connected();
  let reason: DownReason | undefined;
  const association = new TcpAssociation({
    socket: here,
    limits: transportLimits(),
    timing: transportTiming(),
    log: () => undefined,
    budgets: { parts: unfinishedBytes(transportLimits()), held: unfinishedBytes(transportLimits()) },
    acceptBareAsap: false,
    role: {
      remote: { protocol: 'tcp', port: 1, use: 'data', addresses: ['127.0.0.1'] },
      handler: {
        onUp: () => {
          here.end(); // as Node.js does when the peer has ended the connection
          association.fail('lost', 'test');
        },
        onMessage: () => undefined,
        onWritable: () => undefined,
        onDown: (why) => (reason = why),
      },
    },
  });
  association.connected();
  const closed = new Promise((resolve) => here.once('close', resolve));
  there.write(encodeControlFrame({ type: 'hello', maxMessageBytes: 1000, heartbeatTimeoutMs: 0 }));
  await closed;
  expect(reason).toBe('lost');
  close();
  await until(() => openSockets() <= openBefore); // a leaked socket would never close
});
