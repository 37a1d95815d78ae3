import { expect, test } from 'vitest';
import { WarnedServers } from '../src/warned-servers.ts';

test('remembers the last 2,048 servers', () => {
  const warned = new WarnedServers();
  for (let server = 0; server <= 2_048; server++) warned.add(server);
  expect([warned.add(2_048), warned.add(1), warned.add(0)]).toEqual([false, false, true]);
});
