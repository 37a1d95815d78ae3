import { once } from 'node:events';
import { Agent, ClientRequest, createServer, type RequestListener, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ask, logIn } from './http-client.ts';
import { named, ntlm, proxyTo, serving } from './http-proxies.ts';
import { listen, open, stopClock } from './pools.ts';

const head = 'HTTP/1.1\r\nHost: web\r\n';
const unavailable: RequestListener = (_, response) => response.writeHead(503).end('busy');
const crash: RequestListener = ({ socket }) => socket.destroy();
const hang: RequestListener = () => undefined;

/** A server that hangs, and has the proxy's timeout pass at once. A short real one could also hit a server that works. */
function timingOut(): RequestListener {
  const spy = vi.spyOn(ClientRequest.prototype, 'setTimeout');
  onTestFinished(() => spy.mockRestore());
  return ({ socket }) => {
    const attempts = spy.mock.contexts as ClientRequest[];
    attempts.findLast((attempt) => attempt.socket?.localPort === socket.remotePort)?.emit('timeout');
  };
}

async function bodies(url: string, count: number, method = 'POST'): Promise<string[]> {
  const all = [];
  while (all.length < count) all.push(await (await fetch(url, { method })).text());
  return all;
}

test.each([
  ['hangs', timingOut, 1],
  ['hangs up', () => crash, 2],
  ['answers 503', () => unavailable, 2],
])('a server that %s loses its share, is tried again, and gets it back', async (_, fail, strikes) => {
  const first = vi.fn(fail());
  const { url } = await proxyTo([await serving(first), await named('b')]);
  const pass = stopClock();
  await bodies(url, 10);
  expect(first).toHaveBeenCalledTimes(strikes);
  pass(1_001);
  await Promise.all([1, 2, 3, 4, 5, 6].map(() => bodies(url, 1)));
  expect(first).toHaveBeenCalledTimes(strikes + 1);
  first.mockImplementation((_, response) => response.end('a'));
  pass(2_001);
  expect((await bodies(url, 10)).filter((body) => body === 'a')).toHaveLength(5);
});

test('when all servers answer 503, clients get those answers, and nothing is repeated', async () => {
  const counted = vi.fn(unavailable);
  const { url } = await proxyTo([await serving(counted), await serving(counted)]);
  expect(await bodies(url, 8, 'GET')).toEqual(Array(8).fill('busy'));
  expect(counted).toHaveBeenCalledTimes(8);
});

test.each([
  ['GET', 200],
  ['PUT', 504],
  ['DELETE', 504],
])('%s, whose server hangs, gets %i', async (method, status) => {
  const { url } = await proxyTo([await serving(timingOut()), await named('b')]);
  expect((await fetch(url, { method })).status).toBe(status);
});

test('a GET that is too slow for any server gets two of them', async () => {
  const counted = vi.fn(timingOut());
  const { url } = await proxyTo(await Promise.all([1, 2, 3].map(() => serving(counted))));
  expect((await fetch(url)).status).toBe(504);
  expect(counted).toHaveBeenCalledTimes(2);
});

test('clients that give up before the timeout also expose a hung server', async () => {
  const counted = vi.fn(hang);
  const { port, pool, entries } = await proxyTo([await serving(counted)]);
  const pass = stopClock();
  const clients = [1, 2, 3, 4, 5].map(() => open(port));
  for (const client of clients) client.write(`GET / ${head}\r\n`);
  await until(() => expect(counted).toHaveBeenCalledTimes(5));
  pass(1_000);
  for (const client of clients) client.destroy();
  await until(() => expect(entries().map(({ outcome }) => outcome)).toEqual(Array(5).fill('client-left')));
  expect(pool.balancer.isAvoided(String(entries()[0]?.['server']))).toBe(true);
});

test.each([{ 'Content-Length': 9 }, {}])(
  'a response that stalls is reset, and its server freed (%j)',
  async (headers) => {
    let closed: Promise<unknown> | undefined;
    const stalling = await serving((_, response) => {
      closed = once(response, 'close');
      response.writeHead(200, headers).write('half');
    });
    const { url, entries, options } = await proxyTo([stalling], { bodyTimeoutMs: 100 });
    await expect(fetch(url).then((response) => response.text())).rejects.toThrow();
    await closed;
    await until(() =>
      expect(entries()).toMatchObject([{ status: 200, outcome: 'server-timeout', responseBytes: 4 }]),
    );
    expect(options.metrics.registry.metrics()).toContain('reason="timeout"} 1');
  },
);

test('a client that stops reading or sending is cut off, and its server is not blamed', async () => {
  const endless = (response: ServerResponse): unknown =>
    response.write(Buffer.alloc(1e6), (error) => error ?? endless(response));
  const server = await serving(
    ({ method }, response) =>
      method === 'GET' && endless(response.setHeader('Content-Type', 'text/event-stream')),
  );
  const { port, raw, entries, options } = await proxyTo([server], { bodyTimeoutMs: 700 });
  open(port)
    .on('error', () => undefined)
    .write(`GET / ${head}\r\n`);
  expect(await raw(`POST / ${head}Content-Length: 9\r\n\r\nhalf`)).toMatch(/^HTTP\/1.1 408/);
  await until(() =>
    expect(entries().map(({ outcome }) => outcome)).toEqual(['client-timeout', 'client-timeout']),
  );
  expect(options.metrics.registry.metrics()).not.toContain('server_failures_total{');
});

test('server-sent events and tunnels may be quiet, and so may a server that has the whole request', async () => {
  const later = (step: () => unknown): void => void sleep(1_000).then(step);
  const server = createServer((request, response) => {
    if (request.method === 'GET')
      response.writeHead(200, { 'Content-Type': 'text/event-stream' }).flushHeaders();
    later(() => response.end('late'));
  }).on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Yes\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
    later(() => socket.end('late'));
  });
  const { raw } = await proxyTo([await listen(server)], { bodyTimeoutMs: 400 });
  const requests = [
    `GET / ${head}Connection: close\r\n\r\n`,
    `GET / ${head}Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n`,
    `POST / ${head}Connection: close\r\nContent-Length: 1\r\n\r\nx`,
  ];
  for (const answer of await Promise.all(requests.map(raw))) expect(answer).toContain('late');
});

test('by default, a response may pause for more than a minute only if it has no length', async () => {
  const responses: ServerResponse[] = [];
  const server = await serving(({ url }, response) => {
    responses.push(response.writeHead(200, url === '/file' ? { 'Content-Length': 2 } : {}));
    response.write('a');
  });
  const { url } = await proxyTo([server]);
  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  const [watch, file] = [await fetch(`${url}watch`), await fetch(`${url}file`)];
  for (const [fire, ms] of timers.mock.calls) if (ms === 60_000) fire();
  for (const response of responses) response.end('b');
  expect(await watch.text()).toBe('ab');
  await expect(file.text()).rejects.toThrow();
});

test('a login keeps its connection for its client alone, however long that waits', async () => {
  const sockets = new Set<{ destroyed: boolean }>();
  const server = (): Promise<number> =>
    listen(createServer({ keepAliveTimeout: 0 }, ntlm()).on('connection', (socket) => sockets.add(socket)));
  const { url } = await proxyTo([await server(), await server(), await server()]);
  const users = ['ann', 'bob'].map((name) => ({ name, agent: new Agent({ keepAlive: true }) }));
  expect(await Promise.all(users.map(({ name, agent }) => logIn(url, { agent }, name)))).toEqual([
    'ann',
    'bob',
  ]);
  expect(await bodies(url, 6, 'GET')).toEqual(Array(6).fill('nobody'));
  await until(() => expect([...sockets].filter(({ destroyed }) => !destroyed)).toHaveLength(2));
  for (const { name, agent } of users) expect((await ask(url, { agent })).body).toBe(name);
  for (const { agent } of users) agent.destroy();
  await until(() => expect([...sockets].every(({ destroyed }) => destroyed)).toBe(true));
});

test.each([
  'Authorization: Negotiate abc',
  'authorization: kerberos abc',
  'Proxy-Authorization: NTLM abc',
  'Authorization: Basic abc\r\nAuthorization: Nego2 abc',
])('the connection that has carried %j is not shared', async (header) => {
  const { raw } = await proxyTo([
    await serving(({ socket }, response) => response.end(`<${socket.remotePort}>`)),
  ]);
  const portFor = async (more: string) =>
    /<\d+>/.exec(await raw(`GET / ${head}${more}Connection: close\r\n\r\n`))?.[0];
  expect(await portFor(`${header}\r\n`)).not.toBe(await portFor(''));
});

test('a request under way outlasts the membership of its server, whose series then go', async () => {
  const slow = vi.fn(hang).mockImplementationOnce(unavailable);
  const { url, port, pool, elements, options } = await proxyTo([await serving(slow)]);
  await bodies(url, 1);
  const client = open(port);
  client.write(`POST / ${head}Connection: close\r\n\r\n`);
  await until(() => expect(slow).toHaveBeenCalledTimes(2));
  await elements[0]?.deregister();
  await until(() => expect(pool.balancer.servers).toEqual([]));
  const metrics = options.metrics.registry.metrics();
  for (const series of [
    'active{.*} 1',
    'selections_total{.*} 2',
    'responses_total{.*code="503"} 1',
    'latency_seconds_count{.*} 1',
  ])
    expect(metrics).toMatch(new RegExp(`^rserpool_gateway_server_${series}$`, 'm'));
  slow.mock.calls[1]?.[1].end('done');
  expect(await text(client)).toMatch(/done$/);
  await until(() => expect(options.metrics.registry.metrics()).not.toContain('server="'));
});
