// SCTP without RSerPool.
import { SctpSocket } from '@rserpool/sctp';

const socket = await SctpSocket.bind({ port: 0, addresses: ['127.0.0.1'] });
const client = await SctpSocket.connect({ host: '127.0.0.1', port: socket.port });
await client.send('x'.repeat(5_000), { streamId: 1, payloadProtocolId: 46 });
const closed = client.close();
for await (const association of socket) {
  for await (const { data, streamId, payloadProtocolId } of association)
    console.log(data.length, streamId, payloadProtocolId);
  break;
}
await closed;
await socket.close();
