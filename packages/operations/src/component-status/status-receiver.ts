import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { ErrorCode, type Log, addressText } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { type ComponentStatusReport, decodeComponentStatus } from '@rserpool/wire';
import { OperationError } from '../operation-error.ts';
import type { UdpAddress } from './status-reporter.ts';

export interface StatusReceiver {
  /** The address that it listens on, with the actual port. */
  readonly address: string;
  close(): void;
}

/**
 * Listens for component status reports.
 * @throws OperationError when the address cannot be bound
 */
export async function receiveStatus(
  at: UdpAddress,
  log: Log,
  onReport: (report: ComponentStatusReport, source: string) => void,
): Promise<StatusReceiver> {
  const socket = createSocket({ type: at.host.includes(':') ? 'udp6' : 'udp4' });
  const listening = once(socket, 'listening');
  socket.bind(at.port, at.host);
  try {
    await listening;
  } catch (cause) {
    socket.close();
    const reason = messageOf(cause);
    const address = addressText({ addresses: [at.host], port: at.port });
    throw new OperationError(ErrorCode.listenFailed, `cannot listen on ${address}: ${reason}`, { cause });
  }
  socket.on('error', (error) => log('error', 'socket failed', { error: error.message }));
  socket.on('message', (data, sender) => {
    const source = addressText({ addresses: [sender.address], port: sender.port });
    const result = decodeComponentStatus(data);
    if (result.ok) onReport(result.message, source);
    else log('warn', 'undecodable report', { source, error: result.error.text });
  });
  const { address, port } = socket.address();
  return { address: addressText({ addresses: [address], port }), close: () => socket.close() };
}
