// A wrapper of UdpLink.send keeps the packets, as for a capture.
import { SctpSocket, UdpLink } from '@rserpool/sctp';

const server = await SctpSocket.bind({ port: 7, addresses: ['127.0.0.1'] });
const link = new UdpLink({ addresses: ['127.0.0.1'], udpPort: 0 });
const [send, kept] = [link.send.bind(link), []];
link.send = (packet, ...way) => {
  kept.push({ packet, copy: Buffer.from(packet) });
  send(packet, ...way);
};
const association = await SctpSocket.connect({ host: '127.0.0.1', port: 7 }, { link });
const { value: accepted } = await server[Symbol.asyncIterator]().next();
const messages = accepted[Symbol.asyncIterator]();
for (let count = 0; count < 300; count++) {
  await association.send('x'.repeat(10_000), { immediate: true });
  await messages.next();
}
console.log(
  'all are intact:',
  kept.every(({ packet, copy }) => copy.equals(packet)),
);
process.exit();
