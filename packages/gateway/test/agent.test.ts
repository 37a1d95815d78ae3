import { createServer, get, type RequestListener } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import { Agent, buildConnector, request } from 'undici';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PoolAgent, type PoolAgentOptions, poolConnector } from '../src/agent.ts';
import { BalancingAgent } from '../src/pools/balancing-agent.ts';
import { closedPort, host, listen, poolOf, stopClock } from './pools.ts';

const pools = { 'Web.pool': 'Web', 'empty.pool': 'Empty' };
const named = (name: string): Promise<number> =>
  listen(createServer(({ headers }, response) => response.end(`${name} ${headers.host ?? ''}`)));

type Client = (options: { registrars: string[] }) => (url: string) => Promise<string>;

const withAgent: Client = (options) => {
  const agent = new PoolAgent({ ...options, pools });
  onTestFinished(() => agent.destroy());
  return (url) =>
    new Promise((resolve, reject) =>
      get(url, { agent }, (response) => resolve(text(response))).on('error', reject),
    );
};

const withUndici: Client = (options) => {
  const connect = poolConnector({ ...options, pools }, buildConnector({}));
  onTestFinished(() => connect.close());
  const dispatcher = new Agent({ connect, pipelining: 0 });
  return async (url) => (await request(url, { dispatcher })).body.text();
};

test.each([
  ['PoolAgent', withAgent],
  ['poolConnector', withUndici],
])('%s balances, passes a dead server, and leaves other hosts alone', async (_, make) => {
  const { client } = await poolOf([await closedPort(), await named('a'), await named('b')]);
  const read = make(client);
  for (const name of 'abab') expect(await read('http://web.pool/')).toBe(`${name} web.pool`);
  expect(await read(`http://${host}:${await named('other')}/`)).toContain('other');
  await expect(read('http://empty.pool/')).rejects.toMatchObject({ code: 'no-element' });
});

test.each([
  ['PoolAgent', withAgent],
  ['poolConnector', withUndici],
])('%s does not retry a request whose server dies', async (_, make) => {
  const crash = vi.fn<RequestListener>(({ socket }) => void socket.destroy());
  const { client } = await poolOf([await listen(createServer(crash)), await listen(createServer(crash))]);
  await expect(make(client)('http://web.pool/')).rejects.toThrow(/socket hang up|other side closed/);
  expect(crash).toHaveBeenCalledOnce();
});

test('https to a host that is no pool goes to port 443, unless the URL names another', async () => {
  const agent = new PoolAgent({ ...(await poolOf([])).client, pools });
  onTestFinished(() => agent.destroy());
  const added = vi.spyOn(BalancingAgent.prototype, 'addRequest').mockImplementation(() => undefined);
  onTestFinished(() => added.mockRestore());
  for (const port of ['', ':443', ':80', ':8443']) httpsRequest(`https://other.test${port}/`, { agent });
  httpsRequest({ host: 'other.test', agent });
  expect(added.mock.calls.map(([, { port }]) => port)).toEqual([443, 443, 80, 8443, 443]);
});

test.each([undefined, 'Web', { pools: ['Web'] }, { pools: { 'http://web': 'Web' } }])(
  'the options %j are refused with an example',
  (options) => expect(() => new PoolAgent(options as never)).toThrow("{ 'web.pool': 'Web' }"),
);

test.each([
  ['PoolAgent', (options: PoolAgentOptions) => new PoolAgent(options)],
  ['poolConnector', poolConnector],
])('%s rejects an unknown option', async (_, start) => {
  const options = { ...(await poolOf([])).client, pools };
  const withUnknown = { ...options, keepLostMs: 60_000 };
  expect(() => start(withUnknown)).toThrow("there is no option 'keepLostMs'");
});

test.each([
  ['hangs', 1],
  ['is unavailable', 2],
  ['hangs up', 2],
])('poolConnector avoids a server that %s', async (ailment, strikes) => {
  let patience = new AbortController();
  const ailing = createServer(({ socket }, response) => {
    if (ailment === 'hangs') patience.abort(new DOMException('too late', 'TimeoutError'));
    else if (ailment === 'hangs up') socket.destroy();
    else response.writeHead(503).end();
  });
  const { client } = await poolOf([await listen(ailing), await named('a')]);
  const connect = poolConnector({ ...client, pools });
  onTestFinished(() => connect.close());
  const dispatcher = new Agent({ connect, pipelining: 0 });
  stopClock();
  const bodies = [];
  for (; bodies.length < 10; patience = new AbortController()) {
    const answer = await request('http://web.pool/', { dispatcher, signal: patience.signal }).catch(
      () => undefined,
    );
    bodies.push(await answer?.body.text());
  }
  expect(bodies.filter((body) => !body)).toHaveLength(strikes);
});

test('an unknown option is reported under the name that the program has called', () => {
  const options = { pools: { 'web.pool': 'Web' }, keepAlive: true };
  expect(() => new PoolAgent(options)).toThrow("PoolAgent: there is no option 'keepAlive'");
  expect(() => poolConnector(options)).toThrow("poolConnector: there is no option 'keepAlive'");
  const misspelt = { pools: options.pools, drainMS: 1 };
  expect(() => new PoolAgent(misspelt)).toThrow("did you mean 'drainMs'?");
});
