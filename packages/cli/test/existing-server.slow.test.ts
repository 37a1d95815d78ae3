import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, expect, test } from 'vitest';
import { serverCheck } from '../src/server-check.ts';
import { CliProcess, endAll, runHere, startRegistrar } from './cli-process.ts';

afterAll(endAll);

test('a web server joins a pool, and leaves it while it does not answer', async () => {
  const registrar = await startRegistrar();
  const options = ['--registrar', registrar.asap, '--json'];
  const web = createServer((_request, response) => response.end('hello'));
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const address = web.address();
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
  const register = new CliProcess(['register', 'Web', `tcp:${port}`, '--check-interval', '50ms', ...options]);
  await register.event('registered');

  const { stdout } = await runHere(['resolve', 'Web', '--registrar', registrar.asap]);
  expect(stdout).toBe(`127.0.0.1:${port}`);
  expect(await (await fetch(`http://${stdout}/`)).text()).toBe('hello');

  web.closeAllConnections();
  await new Promise((resolve) => web.close(resolve));
  await register.event('removed');
  expect((await runHere(['resolve', 'Web', ...options])).stderr).toContain("pool 'Web': unknown pool");
});

test('a UDP port is open while somebody has it, and a command says more', async () => {
  const server = createSocket('udp4').bind(0, '127.0.0.1');
  await once(server, 'listening');
  const service = `udp:${server.address().port}`;
  expect(await serverCheck(service, undefined)()).toBe(true);
  expect(await serverCheck(service, 'exit 3')()).toBe(false);
  await new Promise<void>((resolve) => server.close(resolve));
  expect(await serverCheck(service, undefined)()).toBe(false);
  expect(await serverCheck(service, 'true')()).toBe(true);
  expect(() => serverCheck('sctp:5060', undefined)).toThrow('--check: SCTP ports cannot be checked');
});
