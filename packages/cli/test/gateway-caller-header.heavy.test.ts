import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from './run-here.ts';

test('a gateway that forwards a login without --caller-header exits before it listens or waits', async () => {
  // This server is both a registrar that never answers, and the occupant of the gateway's port.
  const server = createServer((socket) => socket.on('error', () => undefined).resume()).listen(
    0,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const forwarding = '--forward-header X-Request-Id --forward-header Cookie --forward-header Authorization';
  const { code, stdout, stderr } = await runHere(
    `gateway shop --transport tcp --registrar ${address} --listen ${address} ${forwarding}`.split(' '),
  );
  expect(stderr).toContain('--caller-header is required');
  expect(stderr).toContain('the side effects can run twice');
  expect(stderr).toContain('may identify users: Cookie, Authorization.');
  expect(stderr).toContain("name the header, or cookie:NAME, that has the user's login");
  expect([code, stdout]).toEqual([2, '']);
});
