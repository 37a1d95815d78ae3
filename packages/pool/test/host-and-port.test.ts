import { expect, test } from 'vitest';
import { hostAndPortText, parseHostAndPort } from '../src/network/host-and-port.ts';

const defaults = { host: '127.0.0.1', port: 2960 };

test.each([
  ['10.0.0.1:80', '10.0.0.1', 80],
  ['10.0.0.1', '10.0.0.1', 2960],
  ['localhost:0', 'localhost', 0],
  [':9090', '127.0.0.1', 9090],
  ['[2001:db8::1]:80', '2001:db8::1', 80],
  ['[::1]', '::1', 2960],
  ['::1', '::1', 2960],
  ['2001:db8::10.0.0.1', '2001:db8::10.0.0.1', 2960],
])('%s', (text, host, port) => {
  expect(parseHostAndPort(text, defaults)).toEqual({ host, port });
});

test.each(['', 'host:port', 'host:65536', 'a b:1', '[::1', 'host:', 'a:1:b', 'http://host:80'])(
  '%j is refused',
  (text) => {
    expect(() => parseHostAndPort(text, defaults)).toThrow(`expected host:port, got '${text}'`);
  },
);

test.each([
  ['::1:3863', '[::1]:3863'],
  ['2001:db8::1:9901', '[2001:db8::1]:9901'],
])('%s is refused, because an IPv6 address with a port needs brackets', (text, meant) => {
  expect(() => parseHostAndPort(text, defaults)).toThrow(
    `expected brackets around an IPv6 address: ${meant}`,
  );
});

test('formats addresses', () => {
  expect(hostAndPortText({ host: '::1', port: 1 })).toBe('[::1]:1');
  expect(hostAndPortText({ host: 'h', port: 1 })).toBe('h:1');
});
