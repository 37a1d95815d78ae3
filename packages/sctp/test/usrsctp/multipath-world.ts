/*
 * Concurrent multipath transfer to usrsctp on another machine, and back. We know only its first address. Prints what both sides have received, as JSON.
 *
 *     multipath-world.ts <its addresses, with commas> <the command that starts the compiled usrsctp-peer.c there>
 */
import { SctpSocket } from '@rserpool/sctp';
import { NumberedMessages, numberedMessage } from './numbered-messages.ts';
import { UsrsctpPeer } from './usrsctp-peer.ts';

const [list = '', program = '', ...options] = process.argv.slice(2);
const [first = '', second = ''] = list.split(',');
const [count, messageBytes] = [200, 30_000];

const peer = await UsrsctpPeer.start(program, [
  ...options,
  ...`--port 7 --address ${first} --address ${second} --listen --verify --cmt 1 --heartbeat-ms 100 --rto-initial-ms 300 --rto-min-ms 300 --buffer-bytes 1048576`.split(
    ' ',
  ),
]);
const association = await SctpSocket.connect({ host: first, port: 7 }, { parameters: { multipath: 'lia' } });
await peer.next('path', ({ state }) => state === 'confirmed');
await peer.ask(`expect ${count}`, 'expecting');
for (let number = 0; number < count; number += 1)
  await association.send(numberedMessage(number, messageBytes));
await peer.next('received');
peer.tell(`send ${count} ${messageBytes} 1 0`);
const ours = new NumberedMessages();
for await (const message of association) {
  ours.add(message);
  if (ours.messages === count) break;
}
const shares = association
  .status()
  .paths.flatMap((path) => [path.sentBytes, path.receivedBytes])
  .map((bytes) => bytes / (count * messageBytes));
const sources = association.status().paths.map(({ localAddress }) => localAddress);
console.log(JSON.stringify({ sources, ours, usrsctp: await peer.quit(), shares }));
process.exit(0);
