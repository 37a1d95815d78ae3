import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { afterEach, expect, test } from 'vitest';
import { type HttpServer, serveHttp, textAnswer } from '../src/http/http-server.ts';

const servers: HttpServer[] = [];
const sockets: Socket[] = [];

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) await server.close();
});

async function start(): Promise<{ host: string; port: number; url: string }> {
  const routes = new Map([
    ['/ok', () => textAnswer(200, 'fine')],
    [
      '/broken',
      () => {
        throw new Error('broken route');
      },
    ],
  ]);
  const server = await serveHttp({ host: '127.0.0.1', port: 0 }, routes);
  servers.push(server);
  const [host = '', port = ''] = server.address.split(':');
  return { host, port: Number(port), url: `http://${server.address}` };
}

/** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
function exchange(at: { host: string; port: number }, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(at.port, at.host, () => socket.write(text));
    let received = '';
    sockets.push(socket);
    socket.on('data', (data) => (received += data.toString()));
    socket.on('error', reject);
    socket.on('close', () => resolve(received));
  });
}

test.each([
  ['/ok', 200, 'fine'],
  ['/ok?with=query', 200, 'fine'],
  ['/absent', 404, 'not found; available: /ok /broken\n'],
  ['/broken', 500, 'broken route\n'],
])('%s gets %d', async (path, status, body) => {
  const { url } = await start();
  const response = await fetch(url + path);
  expect([response.status, await response.text()]).toEqual([status, body]);
  expect(response.headers.get('cache-control')).toBe('no-store');
});

test.each([
  '\u0000\u0001\u0002\r\n\r\n',
  'GET\r\n\r\n',
  `GET /ok HTTP/1.1\r\nX: ${'a'.repeat(40_000)}\r\n\r\n`,
])('input that is not HTTP is refused, and the server continues: %#', async (text) => {
  const at = await start();
  expect(await exchange(at, text)).toMatch(/^HTTP\/1\.1 4\d\d /);
  expect((await fetch(`${at.url}/ok`)).status).toBe(200);
});

test('idle connections make room for others, even if they send a byte now and then', async () => {
  const at = await start();
  const waiting: Socket[] = [];
  let ended = 0;
  for (let count = 0; count < 70; count += 1) {
    const socket = connect(at.port, at.host);
    socket.on('error', () => undefined).on('close', () => (ended += 1));
    sockets.push(socket);
    waiting.push(socket);
    await once(socket, 'connect');
    socket.write('GET /ok HTTP/1.1\r\nX: ');
  }
  for (const socket of waiting) socket.write('a');
  expect((await fetch(`${at.url}/ok`)).status).toBe(200);
  await until(() => expect(ended).toBeGreaterThanOrEqual(6));
});

test.each([
  ['127.0.0.1:9090', 200],
  ['[::1]:9090', 200],
  ['localhost', 200],
  ['registrar1:9090', 200],
  ['evil.example', 421],
  ['127.0.0.1.evil.example:9090', 421],
])('a request to the host name %s gets %d (DNS rebinding)', async (host, status) => {
  const at = await start();
  const request = `GET /ok HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`;
  expect(await exchange(at, request)).toMatch(new RegExp(`^HTTP/1\\.1 ${status} `));
});

test.each([
  ['/metrics', 'registrar-0.registrar', 200],
  ['/healthz', 'registrar-0.registrar', 200],
  ['/readyz?verbose', 'registrar-0.registrar', 200],
  ['/state', 'registrar-0.registrar', 421],
  ['/state', 'Pool.Example:9090', 200],
])('%s under the name %s gets %d', async (path, host, status) => {
  const paths = ['/metrics', '/healthz', '/readyz', '/state'];
  const routes = new Map(paths.map((each) => [each, () => textAnswer(200, 'fine')]));
  const server = await serveHttp({ host: '127.0.0.1', port: 0 }, routes, ['pool.example']);
  servers.push(server);
  const at = { host: '127.0.0.1', port: Number(server.address.split(':')[1]) };
  const request = `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`;
  expect(await exchange(at, request)).toContain(`HTTP/1.1 ${status} `);
});

test('an address in use is an error that names it', async () => {
  const { host, port } = await start();
  await expect(serveHttp({ host, port }, new Map())).rejects.toThrow(
    `--http: cannot listen on ${host}:${port}: listen EADDRINUSE`,
  );
});
