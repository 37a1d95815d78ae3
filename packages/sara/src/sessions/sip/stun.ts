import { parseIpv4, parseIpv6 } from '@rserpool/wire';
import { isPort } from '../address.ts';
import type { Address } from '../address.ts';

const headerBytes = 20;
const magicCookie = 0x2112a442;
const [bindingRequest, bindingSuccess] = [0x0001, 0x0101];
const xorMappedAddress = 0x0020;

/**
 * Answers a keep-alive over UDP (RFC 5626 section 8) with the address that it came from (RFC 5389 section 15.2). When that
 * changes, a phone knows that its NAT has forgotten it, and registers again.
 * @returns undefined for anything but a STUN Binding request, and for one from port 0, to which nothing can be sent
 */
export function bindingResponse(data: Uint8Array, { host, port }: Address): Uint8Array | undefined {
  if (data[0] !== 0 || data.length < headerBytes || !isPort(port)) return undefined;
  const request = Buffer.from(data.buffer, data.byteOffset, data.length);
  if (
    request.readUInt16BE(0) !== bindingRequest ||
    request.readUInt16BE(2) !== data.length - headerBytes ||
    request.readUInt32BE(4) !== magicCookie
  )
    return undefined;
  const groups = new Uint16Array(8);
  const isIpv6 = parseIpv6(host.replace(/%.*/, ''), groups);
  const address = Buffer.alloc(isIpv6 ? 16 : 4);
  if (isIpv6) groups.forEach((group, index) => address.writeUInt16BE(group, 2 * index));
  else address.writeUInt32BE(parseIpv4(host) >>> 0);
  // The cookie and the transaction ID, which also hide the address from NATs that rewrite what looks like one.
  const mask = request.subarray(4, headerBytes);
  const response = Buffer.alloc(headerBytes + 8 + address.length);
  response.writeUInt16BE(bindingSuccess, 0);
  response.writeUInt16BE(response.length - headerBytes, 2);
  response.set(mask, 4);
  response.writeUInt16BE(xorMappedAddress, headerBytes);
  response.writeUInt16BE(4 + address.length, headerBytes + 2);
  response.writeUInt16BE(isIpv6 ? 2 : 1, headerBytes + 4);
  response.writeUInt16BE(port ^ (magicCookie >>> 16), headerBytes + 6);
  response.set(
    address.map((byte, index) => byte ^ mask.readUInt8(index)),
    headerBytes + 8,
  );
  return response;
}
