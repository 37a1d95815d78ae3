import { request } from 'undici';
import { expect, test } from 'vitest';
import { ApiGuard } from '../src/api/api-guard.ts';
import { startHttpApi } from '../src/index.ts';
import { host, poolOf, portOf } from './pools.ts';

async function apiWith(more: Partial<Parameters<typeof startHttpApi>[1]> = {}) {
  const { pool, options, client } = await poolOf([1001, 1002]);
  const port = await portOf(startHttpApi([pool], { ...options, calling: client, ...more }));
  return (path: string, headers: Record<string, string> = {}, method = 'GET') =>
    request(`http://${host}:${port}/v1/${path}`, { headers, method });
}

test('it lists and selects the servers of its own pools only', async () => {
  const send = await apiWith();
  const read = async (path: string) => (await send(path)).body.json();
  expect(await read('pools')).toEqual([{ name: 'Web', servers: 2, stale: false }]);
  expect(await read('pools/W%65b/servers')).toMatchObject([{ address: `${host}:1001` }, { port: 1002 }]);
  for (const port of [1001, 1002]) expect(await read('pools/Web/select')).toMatchObject({ host, port });
  expect(await read(`pools/Web/select?exclude=${host}:1001`)).toMatchObject({ port: 1002 });
  expect(await read('pools/Other/select')).toMatchObject({ error: { code: 'unknown-pool' } });
  expect(await read('pools/%ff/select')).toMatchObject({ error: { code: 'bad-request' } });
  expect(await (await send('pools/Web/add', {}, 'POST')).body.text()).toContain('use rserpool proxy');
});

test('it checks the token, Host and Origin', async () => {
  const token = '0123456789abcdef';
  const origin = 'https://shop.example';
  const send = await apiWith({ token, hostNames: ['Gateway.example'], origins: [`${origin}/`] });
  const cases: [Record<string, string>, number][] = [
    [{ host: 'gateway.example.:80', origin }, 200],
    [{ host: '[::1]:80' }, 200],
    [{ host: 'localhost.other.example' }, 421],
    [{ origin: `${origin}.other.example` }, 403],
    [{ origin: 'null' }, 403],
    [{ authorization: `Bearer ${token}0` }, 401],
    [{ authorization: '' }, 401],
  ];
  for (const [headers, status] of cases)
    expect((await send('pools', { authorization: `Bearer ${token}`, ...headers })).statusCode).toBe(status);
  expect(await send('pools', { origin }, 'OPTIONS')).toMatchObject({
    statusCode: 204,
    headers: { 'access-control-allow-origin': origin },
  });
});

test.each(['0.0.0.0', '::', '127.example'])('%s needs a real token', (address) => {
  const listen = { host: address, port: 0 };
  expect(() => new ApiGuard({ listen })).toThrow('needs a token');
  expect(() => new ApiGuard({ listen, token: '' })).toThrow('at least 16');
});
