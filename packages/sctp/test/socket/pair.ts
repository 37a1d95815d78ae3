import { onTestFinished } from 'vitest';
import { partialReliability, SctpSocket, streamReset } from '../../src/index.ts';
import type {
  AttachedExtension,
  SocketAssociation,
  SocketOptions,
  UsableExtension,
} from '../../src/index.ts';

export function extensionOf<Attached extends AttachedExtension>(
  association: SocketAssociation,
  extension: UsableExtension<Attached>,
): Attached {
  const attached = association.extension(extension);
  if (attached === undefined) throw new Error('the peer lacks the extension');
  return attached;
}

/** Two connected associations with both data extensions, which the end of the test aborts. */
export async function connectedPair(
  options: SocketOptions = {},
): Promise<Record<'sender' | 'receiver', SocketAssociation>> {
  const shared = {
    addresses: ['127.0.0.1'],
    udpPort: 0,
    extensions: [partialReliability, streamReset],
    parameters: { rtoInitialMs: 50, rtoMinMs: 50, sackDelayMs: 5 },
    ...options,
  };
  const [server, client] = [await SctpSocket.bind(shared), await SctpSocket.bind(shared)];
  onTestFinished(() => {
    server.abort();
    client.abort();
  });
  const sender = await client.connect({
    addresses: ['127.0.0.1'],
    port: server.port,
    udpPort: server.udpPort,
  });
  for await (const receiver of server) return { sender, receiver };
  throw new Error('the socket was closed');
}
