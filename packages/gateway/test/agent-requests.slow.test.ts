import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type ClientRequest, createServer, get, type IncomingMessage, request } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer as createTcpServer, type Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { until } from '@rserpool/testkit/until';
import { Agent, buildConnector, request as undiciRequest } from 'undici';
import { expect, onTestFinished, test, vi } from 'vitest';
import { testCertificate as cert, testKey as key } from '../../transport/test/support/test-certificate.ts';
import { PoolAgent, poolConnector } from '../src/agent.ts';
import { FollowedPool } from '../src/index.ts';
import { ask, logIn } from './http-client.ts';
import { named, ntlm, serving } from './http-proxies.ts';
import { host, listen, poolOf, stopClock } from './pools.ts';

/** The certificate has the second name, and the servers' address. */
const pools = { 'web.pool': 'Web', 'registrar.test': 'Web', '192.0.2.1': 'Web' };
const url = 'http://web.pool/';

function agentWith(options: Omit<ConstructorParameters<typeof PoolAgent>[0], 'pools'>): PoolAgent {
  const agent = new PoolAgent({ ...options, pools });
  onTestFinished(() => agent.destroy());
  return agent;
}

/** Connects begin only once `gate` has resolved, and fail if it rejects. */
function delayConnects(gate: () => Promise<unknown>) {
  const { connectTo } = FollowedPool.prototype as { connectTo: (server: unknown) => Promise<Socket> };
  const spy = vi.spyOn(FollowedPool.prototype, 'connectTo');
  onTestFinished(() => spy.mockRestore());
  return spy.mockImplementation(async function (this: FollowedPool, server) {
    await gate();
    return connectTo.call(this, server);
  });
}

test.each<[string, (agent: PoolAgent) => ClientRequest, string]>([
  ['signal', (agent) => get(url, { agent, signal: AbortSignal.timeout(50) }), 'ABORT_ERR'],
  ['aborted signal', (agent) => get(url, { agent, signal: AbortSignal.abort() }), 'ABORT_ERR'],
  ['timeout', (agent) => get(url, { agent, timeout: 50 }), 'ECONNRESET'],
  ['setTimeout', (agent) => get(url, { agent }).setTimeout(50), 'ECONNRESET'],
  // As axios and node-fetch have it.
  [
    "socket's timeout",
    (agent) => get(url, { agent }).on('socket', (socket) => socket.setTimeout(50, () => socket.destroy())),
    'ECONNRESET',
  ],
])('a request ends by its %s while no registrar answers', async (_, start, code) => {
  const agent = agentWith({ registrars: [`${host}:${await listen(createTcpServer())}`], transport: 'tcp' });
  const sent = start(agent).on('timeout', () => sent.destroy());
  expect(await once(sent, 'error')).toMatchObject([{ code }]);
});

test('no further server is tried for a request that has ended', async () => {
  const agent = agentWith((await poolOf([await named('a'), await named('b')])).client);
  const sent = get(url, { agent });
  const ended = once(sent, 'error');
  const failed = vi.spyOn(FollowedPool.prototype, 'failed');
  onTestFinished(() => failed.mockRestore());
  const connects = delayConnects(async () => {
    sent.destroy();
    await ended;
    throw new Error('silent');
  });
  await until(() => expect(failed).toHaveBeenCalled());
  expect(connects).toHaveBeenCalledTimes(1);
});

test('a request that has had to wait carries large bodies, and leaves its connection to the next', async () => {
  const sockets = new Set();
  const port = await serving((incoming, response) => {
    sockets.add(incoming.socket);
    incoming.pipe(response);
  });
  const agent = agentWith((await poolOf([port])).client);
  const body = randomBytes(4_000_000);
  const sent = request(url, { agent, method: 'POST' }).end(body);
  const hasStandIn = once(sent, 'socket');
  delayConnects(() => hasStandIn);
  const [answer] = (await once(sent, 'response')) as [IncomingMessage];
  expect(answer.socket.remotePort).toBe(port);
  const closed = once(sent, 'close');
  expect(body.equals(await buffer(answer))).toBe(true);
  await closed;
  await ask(url, { agent });
  expect(sockets.size).toBe(1);
});

test('a request that closes twice, as a refused upload does, counts once', async () => {
  const agent = agentWith(
    (await poolOf([await serving((_, response) => response.writeHead(503).end())])).client,
  );
  const reach = vi.spyOn(FollowedPool.prototype, 'reach');
  onTestFinished(() => reach.mockRestore());
  const sent = get(url, { agent }, (answer) => answer.resume());
  await once(sent, 'close');
  sent.emit('close');
  const [pool] = reach.mock.contexts as FollowedPool[];
  expect([...(pool?.balancer.usages.values() ?? [])]).toMatchObject([
    { active: 0, failures: new Map([['unavailable', 1]]) },
  ]);
});

test('a request that has had to wait can become a tunnel', async () => {
  const agreed = 'HTTP/1.1 101 Yes\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n';
  const echo = createServer().on('upgrade', (_, socket) => socket.pipe(socket).write(agreed));
  const agent = agentWith((await poolOf([await listen(echo)])).client);
  const sent = get(url, { agent, headers: { Connection: 'Upgrade', Upgrade: 'echo' } });
  const hasStandIn = once(sent, 'socket');
  delayConnects(() => hasStandIn);
  const [, socket] = (await once(sent, 'upgrade')) as [unknown, Socket];
  expect(await text(socket.end('hello'))).toBe('hello');
});

test("https checks the certificate against the URL's name, and not against the server's address", async () => {
  const secure = (name: string): Promise<number> =>
    listen(
      createHttpsServer({ cert, key }, ({ headers }, response) => response.end(`${name} ${headers.host}`)),
    );
  const ports = [await secure('a'), await secure('b')];
  const { client } = await poolOf(ports);
  const agent = agentWith({ ...client, https: { ca: cert } });
  const read = async (target: string, more = {}) => (await ask(target, { agent, ...more })).body;
  const answers = [await read('https://registrar.test/'), await read('https://registrar.test/')];
  expect(answers.sort()).toEqual(['a registrar.test', 'b registrar.test']);
  for (const port of ports) expect(await read(`https://${host}:${port}/`)).toContain(host);
  for (const name of ['web.pool', '192.0.2.1'])
    await expect(read(`https://${name}/`)).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
  expect(await read('https://web.pool/', { servername: 'registrar.test' })).toContain('web.pool');
  const distrusting = agentWith(client);
  await expect(read('https://registrar.test/', { agent: distrusting })).rejects.toThrow(/self.signed/);
  expect(await read('https://registrar.test/', { agent: distrusting, ca: cert })).toContain('registrar.test');
});

test.each(['http', 'https'])(
  'a login over %s keeps its connection, which no other request gets',
  async (scheme) => {
    const server = () =>
      listen(scheme === 'http' ? createServer(ntlm()) : createHttpsServer({ cert, key }, ntlm()));
    const agent = agentWith({
      ...(await poolOf([await server(), await server()])).client,
      https: { ca: cert },
    });
    const target = `${scheme}://registrar.test/`;
    expect(await Promise.all(['ann', 'bob'].map((user) => logIn(target, { agent }, user)))).toEqual([
      'ann',
      'bob',
    ]);
    for (let count = 0; count < 4; count++) expect((await ask(target, { agent })).body).toBe('nobody');
  },
);

test.each<[string, Parameters<typeof serving>[0], number]>([
  ['answers 503', (_, response) => response.writeHead(503).end(), 2],
  ['hangs up', ({ socket }) => socket.destroy(), 2],
])('a server that %s loses its share', async (_, fail, strikes) => {
  const counted = vi.fn(fail);
  const agent = agentWith((await poolOf([await serving(counted), await named('b')])).client);
  stopClock();
  for (let count = 0; count < 10; count++) await ask(url, { agent }).catch(() => undefined);
  expect(counted).toHaveBeenCalledTimes(strikes);
});

test("a server that lets a request's signal time out loses its share", async () => {
  let deadline = new AbortController();
  const hang = vi.fn(() => deadline.abort(new DOMException('too late', 'TimeoutError')));
  const agent = agentWith((await poolOf([await serving(hang), await named('b')])).client);
  stopClock();
  for (let count = 0; count < 10; count++) {
    deadline = new AbortController();
    await ask(url, { agent, signal: deadline.signal }).catch(() => undefined);
  }
  expect(hang).toHaveBeenCalledTimes(1);
});

test('undici leaves the connection to a server that has left, between two requests', async () => {
  const { client, elements } = await poolOf([await named('a'), await named('b')]);
  const connect = poolConnector({ ...client, pools }, buildConnector({}));
  onTestFinished(() => connect.close());
  const dispatcher = new Agent({ connect, connections: 1, keepAliveTimeout: 60_000 });
  const read = async (): Promise<string> => (await undiciRequest(url, { dispatcher })).body.text();
  const first = await read();
  await elements['ab'.indexOf(first)]?.deregister();
  while ((await read()) === first);
  expect(await read()).not.toBe(first);
});
