import { expect, test } from 'vitest';
import { flowCommands } from '../src/forwarding/linux/kernel-flows.ts';
import { phone, servers } from './signalling.ts';

const [server] = servers;

// Addresses come from session descriptions, where strangers write what they like.
test.each([
  undefined,
  { host: 'phone.example.org', port: 4000 },
  { host: '2001:db8::7', port: 4000 },
  { host: 'fe80::7%eth0', port: 4000 },
  { host: '10.0.1.7 }; flush ruleset; #', port: 4000 },
  { host: phone.host, port: 0 },
  { host: phone.host, port: 70_000 },
])('nftables is told nothing of a flow from or to %o', (end) => {
  expect(flowCommands({ port: 20_000, from: phone, to: server }, 4)).toBeDefined();
  expect(flowCommands({ port: 20_000, from: end, to: server }, 4)).toBeUndefined();
  expect(flowCommands({ port: 20_000, from: phone, to: end }, 4)).toBeUndefined();
});
