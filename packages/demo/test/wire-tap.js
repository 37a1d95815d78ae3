// Imported into all processes of a demo. In a client, it notes the SCTP messages in its datagrams, without any code of the product.
import { Socket } from 'node:dgram';
import { appendFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const [, program = '', name] = process.argv;
const commonHeaderBytes = 12;
const dataHeaderBytes = 16;

/** Notes the first fragment of each message (RFC 9260, section 3.3.1). */
function note(direction, packet) {
  for (let at = commonHeaderBytes; at + dataHeaderBytes <= packet.length;) {
    const length = packet.readUInt16BE(at + 2);
    const isFirstData = packet[at] === 0 && (packet[at + 1] & 2) !== 0;
    if (isFirstData) {
      const message = {
        direction,
        atMs: performance.now(),
        tag: packet.readUInt32BE(4),
        tsn: packet.readUInt32BE(at + 4),
        protocol: packet.readUInt32BE(at + 12),
        start: packet.toString('hex', at + dataHeaderBytes, at + dataHeaderBytes + 16),
      };
      appendFileSync(join(process.env.WIRE_TAP_FOLDER, name), `${JSON.stringify(message)}\n`);
    }
    at += Math.max(4, Math.ceil(length / 4) * 4);
  }
}

if (basename(program) === 'demo-member.js' && ['Anna', 'Ben'].includes(name)) {
  const { emit, send } = Socket.prototype;
  Socket.prototype.emit = function (event, ...rest) {
    if (event === 'message') note('in', rest[0]);
    return emit.call(this, event, ...rest);
  };
  Socket.prototype.send = function (data, ...rest) {
    note('out', Buffer.concat([data].flat()));
    return send.call(this, data, ...rest);
  };
}
