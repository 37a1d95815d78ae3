// The first RTP packet comes from another address of the NAT's network.
import { once } from 'node:events';
import { clientAsks, startSara, udpAt } from './shared/sara.mjs';

await startSara();
const heard = once(await udpAt('127.0.0.2', 4000), 'message');
const port = Number(/m=audio (\d+)/.exec((await clientAsks('INVITE')).answer)[1]);
const rtpHeader = Buffer.from('800000010000000000000001', 'hex');
for (const host of ['127.0.0.4', '127.0.0.3']) {
  const socket = await udpAt(host, 4000);
  await new Promise((sent) => socket.send([rtpHeader, host], port, '127.0.0.1', sent));
}
const [packet] = await heard;
console.log(`the server first hears ${packet.subarray(rtpHeader.length)}`);
process.exit();
