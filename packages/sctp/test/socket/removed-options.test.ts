import { afterEach, expect, test, vi } from 'vitest';
import { NodeHost, SctpSocket, UdpLink, openUdpLink } from '../../src/index.ts';

afterEach(() => void vi.unstubAllEnvs());

const loopback = { addresses: ['127.0.0.1'], udpPort: 0 };
const upgradeStep = 'removed in 1.0. Remove it while you still run 0.8.0';

test.each([
  [{ compatibility: '0.2' }, `compatibility: ${upgradeStep}`],
  [{ environment: false }, 'environment: removed in 1.0. Remove it'],
])('sockets, links and hosts reject %j', async (removed: object, text) => {
  const options = { ...loopback, ...removed };
  await expect(SctpSocket.bind(options)).rejects.toThrow(text);
  expect(() => new UdpLink(options)).toThrow(text);
  expect(() => new NodeHost(undefined, removed as never)).toThrow(text);
});

test('sockets reject an unknown option', async () => {
  const peer = { host: '127.0.0.1', port: 1 };
  const unknown: object = { timeout: 5 };
  const text = "there is no option 'timeout'";
  await expect(SctpSocket.bind({ ...loopback, ...unknown })).rejects.toThrow(text);
  await expect(SctpSocket.connect(peer, { ...loopback, ...unknown })).rejects.toThrow(text);
  await using socket = await SctpSocket.bind(loopback);
  await expect(socket.connect(peer, unknown)).rejects.toThrow(text);
});

test('sockets and openUdpLink reject RSERPOOL_COMPATIBILITY', async () => {
  vi.stubEnv('RSERPOOL_COMPATIBILITY', '0.2');
  const message = `RSERPOOL_COMPATIBILITY: ${upgradeStep}`;
  await expect(SctpSocket.bind(loopback)).rejects.toThrow(message);
  await expect(SctpSocket.connect({ host: '127.0.0.1', port: 1 }, loopback)).rejects.toThrow(message);
  expect(() => openUdpLink(loopback)).toThrow(message);
});
