// A client with a private address asks over UDP for a pool of 40 servers, and offers 8,192 bytes.
import { createSocket } from 'node:dgram';
import dns from 'dns-packet';
import { once } from 'node:events';
import { addNeighbour, start, startRegistrar, webServer } from './shared/operations.mjs';

await addNeighbour();
await startRegistrar();
await Promise.all(Array.from({ length: 40 }, () => webServer()));
await start('dns', 'Web', '--listen=10.9.0.1:8600');
const query = dns.encode({
  questions: [{ name: 'web.pool', type: 'SRV' }],
  additionals: [{ name: '.', type: 'OPT', udpPayloadSize: 8_192 }],
});
const socket = createSocket('udp4');
socket.send(query, 8600, '10.9.0.1');
const [answer] = await once(socket, 'message');
console.log({ isLarge: answer.length > 1_232, isTruncated: dns.decode(answer).flag_tc });
process.exit();
