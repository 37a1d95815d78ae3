import { expect, test } from 'vitest';
import { decodeProxyHeader, encodeProxyHeader } from '../src/engines/proxy-protocol.ts';

const routes = [
  { source: { host: '192.0.2.1', port: 65_535 }, destination: { host: '203.0.113.255', port: 80 } },
  { source: { host: '2001:db8::1', port: 1 }, destination: { host: '::1', port: 443 } },
  undefined,
];

test.each(['v1', 'v2'] as const)('%s is read back, wherever the stream is split', (version) => {
  for (const route of routes) {
    const header = encodeProxyHeader(version, route);
    for (let length = 1; length < header.length; length++)
      expect(decodeProxyHeader(header.subarray(0, length))).toBe('incomplete');
    const withData = Buffer.concat([header, Buffer.from('GET\r\n')]);
    expect(decodeProxyHeader(withData)).toEqual({ sizeBytes: header.length, route });
  }
});

test.each([
  'G',
  'PROXY TCP4 ::1 ::1 1 2\r\n',
  'PROXY TCP4 192.0.2.1 192.0.2.256 1 2\r\n',
  'PROXY TCP4 192.0.2.1 192.0.2.2 1 65536\r\n',
  `PROXY ${'x'.repeat(101)}`,
  '\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x01x',
  '\r\n\r\n\0\r\nQUIT\n\x31\x11\0\0',
])('%j is no header', (text) => {
  expect(decodeProxyHeader(Buffer.from(text))).toBe('invalid');
});
