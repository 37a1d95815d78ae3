import { expect, test } from 'vitest';
import { SctpSocket } from '../../src/index.ts';

const loopback = { addresses: ['127.0.0.1'], udpPort: 0 };

test('sockets reject an unknown option', async () => {
  const peer = { host: '127.0.0.1', port: 1 };
  const unknown: object = { timeout: 5 };
  const text = "there is no option 'timeout'";
  await expect(SctpSocket.bind({ ...loopback, ...unknown })).rejects.toThrow(text);
  await expect(SctpSocket.connect(peer, { ...loopback, ...unknown })).rejects.toThrow(text);
  await using socket = await SctpSocket.bind(loopback);
  await expect(socket.connect(peer, unknown)).rejects.toThrow(text);
});
