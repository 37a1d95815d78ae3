import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { until } from '@rserpool/testkit/until';
import { expect, test, vi } from 'vitest';
import { parseSticky, type Sticky } from '../src/index.ts';
import { ask } from './http-client.ts';
import { named, proxyTo, serving } from './http-proxies.ts';
import { closedPort, listen, open } from './pools.ts';

const echo: RequestListener = (request, response) => void buffer(request).then((body) => response.end(body));
const crash: RequestListener = (request) => request.resume().on('end', () => request.socket.destroy());
const answering = (bytes: string): Promise<number> =>
  listen(createTcpServer((socket) => socket.once('data', () => socket.end(bytes))));

const get = 'GET / HTTP/1.1\r\nHost: web\r\n';
const last = 'Connection: close\r\n\r\n';

test('the requests of one connection are balanced, over connections that are kept', async () => {
  const sockets = new Set();
  const counting = (name: string) =>
    serving(({ socket }, response) => response.end(`<${name}${sockets.add(socket).size}>`));
  const { raw } = await proxyTo([await counting('a'), await counting('b')]);
  expect((await raw(`${get}\r\n`.repeat(3) + get + last)).match(/<..>/g)?.join('')).toBe('<a1><b2><a2><b2>');
});

test.each([
  ['GET', 0, 200],
  ['DELETE', 10, 200],
  ['PUT', 65_536, 200],
  ['PUT', 65_537, 502],
  ['POST', 0, 502],
  ['PATCH', 10, 502],
])('%s with %i bytes, whose server dies, gets %i', async (method, size, status) => {
  const second = vi.fn(echo);
  const { url } = await proxyTo([await serving(crash), await serving(second)]);
  const body = 'x'.repeat(size);
  const response = await fetch(url, { method, body: size === 0 ? null : body });
  expect([response.status, second.mock.calls.length]).toEqual([status, status === 200 ? 1 : 0]);
  expect(await response.text()).toEqual(status === 200 ? body : expect.stringContaining('may have acted'));
});

test('a PUT whose server dies in the middle of the body arrives whole at the next', async () => {
  const second = vi.fn(echo);
  const { port } = await proxyTo([await serving(({ socket }) => socket.destroy()), await serving(second)]);
  const client = open(port);
  client.write(`PUT / HTTP/1.1\r\nHost: web\r\nContent-Length: 6\r\n${last}abc`);
  await until(() => expect(second).toHaveBeenCalled());
  client.write('def');
  expect(await text(client)).toMatch(/\r\n\r\nabcdef$/);
});

test('a large POST passes a server that refuses the connection; with no other it gets 503', async () => {
  const post = { method: 'POST', body: '0123456789'.repeat(100_000) };
  const { url } = await proxyTo([await closedPort(), await serving(echo)]);
  expect(await (await fetch(url, post)).text()).toBe(post.body);
  const refusal = await fetch((await proxyTo([await closedPort()])).url, post);
  expect(refusal.status).toBe(503);
  expect(await refusal.text()).toMatch(/^rserpool proxy:/);
});

test.each(['HEAD', 'OPTIONS', 'TRACE'])('%s goes to another server when its server dies', async (method) => {
  const { raw } = await proxyTo([await serving(crash), await serving(echo)]);
  expect(await raw(`${method} / HTTP/1.1\r\nHost: web\r\n${last}`)).toMatch(/^HTTP\/1.1 200 /);
});

test('a GET is not repeated once its client has a part of the response', async () => {
  const first = vi.fn<RequestListener>((_, response) => void response.write('half'));
  const second = vi.fn(echo);
  const response = await fetch((await proxyTo([await serving(first), await serving(second)])).url);
  first.mock.calls[0]?.[0].socket.destroy();
  await expect(response.text()).rejects.toThrow('terminated');
  expect(second).not.toHaveBeenCalled();
});

test('a request that kills its servers gets two of them', async () => {
  const counted = vi.fn(crash);
  const { url } = await proxyTo(await Promise.all([1, 2, 3, 4].map(() => serving(counted))));
  expect([(await fetch(url)).status, counted.mock.calls.length]).toEqual([502, 2]);
});

test.each(['Content-Length: 9\r\n\r\nhalf', 'Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n'])(
  'half a response is replaced for a GET, and fails for a POST (%#)',
  async (rest) => {
    const ports = [
      await answering(`HTTP/1.1 200 OK\r\n${rest}`),
      await answering('HTTP/1.0 200 OK\r\n\r\nwhole'),
    ];
    const { url } = await proxyTo(ports);
    expect(await (await fetch(url)).text()).toBe('whole');
    await expect(fetch(url, { method: 'POST' }).then((response) => response.text())).rejects.toThrow();
  },
);

test.each([
  'SSH-2.0\r\n',
  'HTTP/1.1 099 Odd\r\n\r\n',
  'HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n',
])('the response %j gives 502', async (bytes) =>
  expect((await fetch((await proxyTo([await answering(bytes)])).url)).status).toBe(502),
);

test('a silent server gives 504', async () => {
  expect((await fetch((await proxyTo([await serving(vi.fn())], { timeoutMs: 20 })).url)).status).toBe(504);
});

test('response headers keep their bytes, case and repetitions, also for HEAD', async () => {
  const headers = 'Set-Cookie: a\r\nset-cookie: b\r\nContent-Disposition: attachment; filename="Grüße €"\r\n';
  const { raw } = await proxyTo([
    await answering(`HTTP/1.0 200 Fine\r\nContent-Length: 2\r\n${headers}\r\nok`),
  ]);
  for (const method of ['GET', 'HEAD'])
    expect(await raw(`${method} / HTTP/1.0\r\n\r\n`)).toContain(`200 Fine\r\n${headers}Content-Length: 2`);
});

test.each([
  'Connection: close, content-length, x-hop\r\nX-Hop: 1\r\nContent-Length: 4\r\n\r\nbody',
  `Transfer-Encoding: chunked\r\n${last}4\r\nbody\r\n0\r\n\r\n`,
  `Expect: 100-continue\r\nContent-Length: 4\r\n${last}body`,
  'Connection: Upgrade, close\r\nUpgrade: h2c\r\nContent-Length: 4\r\n\r\nbody',
])('the server sees the body and the client, and no headers of the hop (%#)', async (rest) => {
  const seen = vi.fn(echo);
  const { raw } = await proxyTo([await serving(seen)], { acceptProxy: true });
  const request = `PROXY TCP4 10.0.2.1 10.0.2.2 1 2\r\n${get}X-Forwarded-For: earlier\r\n${rest}`;
  expect(await raw(request)).toMatch(/\r\n\r\nbody$/);
  const headers = seen.mock.calls[0]?.[0].headers;
  expect(headers).toMatchObject({ host: 'web', 'x-forwarded-for': 'earlier, 10.0.2.1' });
  expect(JSON.stringify(headers)).not.toMatch(/hop|upgrade|expect/);
});

test('an endless response streams, and ends at the server when its client leaves', async () => {
  let closed: Promise<unknown> | undefined;
  const events: RequestListener = (_, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    closed = once(response, 'close');
  };
  const response = await fetch((await proxyTo([await serving(events)])).url);
  await response.body?.cancel();
  expect(await closed).toEqual([]);
});

test('an upgrade becomes a tunnel with the early bytes of both sides; a refused one does not', async () => {
  const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
  const agreed = `HTTP/1.1 101 Switching Protocols\r\n${upgrade}hello `;
  const agreeing = createServer().on('upgrade', (_, socket) => socket.pipe(socket).write(agreed));
  const page = 'x'.repeat(1_000_000);
  const refusing = await answering(`HTTP/1.1 403 No\r\nContent-Length: ${page.length}\r\n\r\n${page}`);
  const { port, raw } = await proxyTo([await listen(agreeing), refusing]);
  expect(await text(open(port).end(`${get}${upgrade}early`))).toBe(`${agreed}early`);
  expect(await raw(get + upgrade)).toMatch(/^HTTP\/1.1 403 [^x]*x{1000000}$/);
});

test('a shutdown finishes the request under way, and does not wait for idle clients', async () => {
  const slow = vi.fn<RequestListener>();
  const { raw, proxy } = await proxyTo([await serving(slow)]);
  const answer = raw(`${get}\r\n`);
  await until(() => expect(slow).toHaveBeenCalled());
  const closed = proxy.close(600_000);
  slow.mock.calls[0]?.[1].end('done');
  expect(await answer).toMatch(/done$/);
  await closed;
});

test.each([
  [`${get}host: other\r\n\r\n`, 400],
  [`${get}Host: other\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`, 400],
  ['GET / HTTP/1.1\r\n\r\n', 400],
  ['BAN / HTTP/1.1\r\nHost: web\r\n\r\n', 400],
  ['GET / HTTP/1.1\nHost: web\n\n', 400],
  [`${get}Expect: wonders\r\n\r\n`, 417],
  ['CONNECT web:443 HTTP/1.1\r\nHost: web\r\n\r\n', 501],
])('%j gets %i, reaches no server, and is logged', async (request, status) => {
  const seen = vi.fn(echo);
  const { raw, log, entries } = await proxyTo([await serving(seen)]);
  expect(await raw(request)).toContain(`HTTP/1.1 ${status} `);
  expect(log.mock.calls).toMatchObject([['warn', 'request refused', { status }]]);
  await until(() => expect(entries()).toMatchObject([{ status, outcome: 'refused', attempts: 0 }]));
  expect(seen).not.toHaveBeenCalled();
});

test("the access log has a line for each request, in which the client's text stays text", async () => {
  const server = await serving(echo);
  const { raw, lines, entries } = await proxyTo([await serving(crash), server], { acceptProxy: true });
  const request = `PUT /a"}\\n{" HTTP/1.1\r\nHost: \u0085"\r\nContent-Length: 4\r\n${last}body`;
  await raw(`PROXY TCP4 192.0.2.1 192.0.2.2 1000 80\r\n${request}`);
  await until(() => expect(lines).toEqual([expect.stringMatching(/^[ -~]+$/)]));
  const ms = expect.any(Number) as unknown;
  expect(entries()[0]).toEqual({
    ...{ time: expect.stringMatching(/^\d{4}-.*Z$/) as unknown, pool: 'Web', mode: 'http' },
    ...{ client: '192.0.2.1:1000', server: `127.0.0.1:${server}`, attempts: 2 },
    ...{ method: 'PUT', host: '\u00c2\u0085"', target: '/a"}\\n{"', status: 200, outcome: 'ok' },
    ...{ requestBytes: 4, responseBytes: 4, waitMs: ms, serverMs: ms, totalMs: ms },
  });
});

test.each([
  ['cookie:user', (key: string) => ({ Cookie: `olduser=${Math.random()}; user=${key}` })],
  ['header:X-Real-IP', (key: string) => ({ 'x-real-ip': key })],
])('clients stick to a server by %s, and those without it take turns', async (rule, headersOf) => {
  const sticky = parseSticky(rule) as Sticky;
  const { url } = await proxyTo([await named('a'), await named('b')], { sticky });
  const twice = async (key: string): Promise<number> => {
    const read = async () => (await ask(url, { headers: headersOf(key) })).body;
    return new Set([await read(), await read()]).size;
  };
  expect([await twice('ann'), await twice('bob'), await twice('')]).toEqual([1, 1, 2]);
});

test.each([
  ['has ended', 'Content-Length: 2\r\n\r\nno'],
  ['is under way', 'Content-Length: 9\r\n\r\nno'],
])('a client that stops its upload when the refusal %s has made one request', async (_, rest) => {
  const refusing = createTcpServer((socket) =>
    socket.on('error', vi.fn()).once('data', () => socket.write(`HTTP/1.1 413 Too Large\r\n${rest}`)),
  );
  const { port, log, entries } = await proxyTo([await listen(refusing)]);
  const client = open(port).on('error', vi.fn());
  let received = '';
  client.on('data', (data) => (received += String(data)));
  client.write('PUT / HTTP/1.1\r\nHost: web\r\nContent-Length: 1000000\r\n\r\nabc');
  await until(() => received.endsWith('no'));
  client.end();
  await until(() => client.closed && entries().length > 0);
  expect(received.match(/HTTP\/1.1 \d+/g)).toEqual(['HTTP/1.1 413']);
  expect(entries()).toMatchObject([{ status: 413 }]);
  expect(log).not.toHaveBeenCalledWith('warn', 'request refused', expect.anything());
});

test.each(['GET', 'PUT'])(
  "timeouts above the limit of Node's timers cause no warning for a %s",
  async (method) => {
    using emitWarning = vi.spyOn(process, 'emitWarning');
    const { url } = await proxyTo([await named('a')], { timeoutMs: 2 ** 31, bodyTimeoutMs: 2 ** 32 });
    const response = await fetch(url, { method, body: method === 'PUT' ? 'x' : null });
    expect(await response.text()).toBe('a');
    expect(emitWarning).not.toHaveBeenCalled();
  },
);
