import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { until } from '@rserpool/testkit/until';
import { PoolElement } from 'rserpool';
import { freePorts } from '@rserpool/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { FollowedPool, parseSticky, startHttpProxy } from '../src/index.ts';
import { ask } from './http-client.ts';
import { named, proxyTo } from './http-proxies.ts';
import { host, listen, portOf } from './pools.ts';

const sticky = { by: 'insert', secret: 'a secret' } as const;

/** Keeps the last cookie that it was given. */
function browser(): (url: string) => Promise<string> {
  let cookie = '';
  return async (url) => {
    const { answer, body } = await ask(url, { headers: { cookie } });
    cookie = answer.headers['set-cookie']?.at(-1)?.split(';')[0] ?? cookie;
    return answer.statusCode === 200 ? body : String(answer.statusCode);
  };
}

test('a client stays through failed requests, and moves for good when its server is gone', async () => {
  const own = createServer(({ url, socket }, response) => {
    if (url === '/crash') socket.destroy();
    else response.writeHead(url === '/busy' ? 503 : 200).end('a');
  });
  const [port = 0] = await freePorts(1);
  await listen(own, port);
  const { url } = await proxyTo([port, await named('b')], { sticky });
  const visit = browser();
  const seen = [];
  for (const path of ['', '', 'busy', 'busy', '', 'crash', '']) seen.push(await visit(url + path));
  expect(seen).toEqual(['a', 'a', '503', '503', 'a', '502', 'a']);
  own.close().closeAllConnections();
  expect(await visit(url)).toBe('b');
  own.listen(port, host);
  expect([await visit(url), await visit(url)]).toEqual(['b', 'b']);
});

test('a cookie outlasts its proxy and its registration, without a state file', async () => {
  const rule = { sticky };
  const ports = [await named('a'), await named('b')];
  const { url, client, elements, pool, options } = await proxyTo(ports, rule);
  const visit = browser();
  expect(await visit(url)).toBe('a');
  await elements[0]?.deregister(0);
  const again = await PoolElement.register({
    ...client,
    pool: 'Web',
    service: `tcp:${ports[0]}`,
    elementId: 9,
  });
  onTestFinished(() => again.deregister(0));
  await until(() => expect(pool.balancer.servers.map(({ elementId }) => elementId)).toEqual([2, 9]));
  const young = new FollowedPool('Web', client);
  onTestFinished(() => young.close());
  const other = `http://${host}:${await portOf(startHttpProxy(young, { ...options, ...rule }))}/`;
  expect(await Promise.all([other, other].map(visit))).toEqual(['a', 'a']);
});

test("the cookie is sent when it changes and beside the server's", async () => {
  const server = createServer(({ url }, response) =>
    response.writeHead(200, url === '/login' ? { 'Set-Cookie': 'sid=1' } : {}).end(),
  );
  server.on('upgrade', (_, socket) =>
    socket.end('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n'),
  );
  const port = await listen(server);
  const { url, raw } = await proxyTo([port], { sticky: { ...parseSticky('insert; Secure'), ...sticky } });
  const headersOf = async (path: string, cookie: string) =>
    (await ask(url + path, { headers: { cookie } })).answer.headers;
  const value = createHmac('sha256', sticky.secret).update(`${host}:${port}`).digest('hex').slice(0, 16);
  const pair = `rserpool-39a10f=${value}`; // proxies of two releases must agree
  const line = `${pair}; Path=/; HttpOnly; Secure`;
  expect(await headersOf('', `${pair}0`)).toMatchObject({ 'set-cookie': [line], 'cache-control': 'private' });
  expect(await headersOf('', pair)).not.toHaveProperty('set-cookie');
  expect(await headersOf('login', pair)).toHaveProperty('set-cookie', ['sid=1', line]);
  expect(await raw('GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n')).toContain(line);
});

test('headers that override Cache-Control cannot make a response with the cookie cacheable', async () => {
  const sent = {
    'cdn-cache-control': 'max-age=600',
    'cloudflare-cdn-cache-control': 'public, max-age=600',
    'example-cache-control': 'no-store',
    'surrogate-control': 'max-age=600, content="ESI/1.0"',
    'edge-control': '!no-store, cache-maxage=7d',
    'x-accel-expires': '600',
  };
  const server = createServer((_, response) => response.writeHead(200, sent).end());
  const { url } = await proxyTo([await listen(server)], { sticky });
  const { headers } = (await ask(url, {})).answer;
  expect(Object.entries(headers).filter(([name]) => name in sent)).toEqual([
    ['example-cache-control', 'no-store'],
    ['surrogate-control', 'no-store, content="ESI/1.0"'],
  ]);
  const cookie = headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  expect((await ask(url, { headers: { cookie } })).answer.headers).toMatchObject(sent);
});

test.each([
  ['surrogate-control', 'no-store;a, max-age=60;b', 'no-store, no-store;a'],
  ['vercel-cdn-cache-control', 'no-cache', 'no-store, no-cache'],
  ['cdn-cache-control', 'public, max-age=0', 'no-store, max-age=0'],
  ['x-accel-expires', '0', '0'],
])('%s: %s still forbids caching beside the cookie', async (name, sent, received) => {
  const server = createServer((_, response) => response.setHeader(name, sent).end());
  const { url } = await proxyTo([await listen(server)], { sticky });
  expect((await ask(url, {})).answer.headers[name]).toBe(received);
});
