// An association with `giveUpBy: 'time'`, and the extension `mobility` with `addsAddresses`.
import { mobility, nodeHmac, SctpSocket } from '@rserpool/sctp';

const optionsOf = (role) => ({
  parameters: { giveUpBy: 'time' },
  extensions: [mobility(nodeHmac, role, { addsAddresses: true })],
});
const [fixed, mobile] = ['fixed', 'mobile'].map(optionsOf);
const socket = await SctpSocket.bind({ port: 0, addresses: ['127.0.0.1'], ...fixed });
const client = await SctpSocket.connect({ host: '127.0.0.1', port: socket.port }, mobile);
console.log('negotiated', client.extension(mobile.extensions[0]) !== undefined);
await client.send('hello');
const closed = client.close();
for await (const association of socket) {
  for await (const { data } of association) console.log(Buffer.from(data).toString());
  break;
}
await closed;
await socket.close();
