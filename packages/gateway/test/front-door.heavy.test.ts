import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@rserpool/testkit/until';
import { requestType } from '@rserpool/rpc/internal';
import { type Call, CallError, connect, silent } from 'rserpool/rpc';
import { request } from 'undici';
import { expect, onTestFinished, test, vi } from 'vitest';
import { watchedToken } from '../src/index.ts';
import { shopOf } from './front-door.ts';

type Headers = Record<string, string | string[]>;
const [token, listToken, callToken] = [
  'all-0123456789abcdef',
  'list-0123456789abcdef',
  'call-0123456789abcdef',
];
const bearer = (text: string): Headers => ({ authorization: `Bearer ${text}` });
const about = (_: unknown, { key, meta }: Call) => ({ key, meta });

async function post(url: string, headers: Headers = {}, body?: unknown) {
  const sent = { 'content-type': 'application/json', ...headers };
  const response = await request(url, { method: 'POST', headers: sent, body: JSON.stringify(body) });
  const json = (await response.body.json()) as Partial<ReturnType<typeof about>> & {
    session: string;
    result: unknown;
  };
  return { status: response.statusCode, headers: response.headers, json };
}

test("chosen headers arrive under names of their own, and never the gateway's token", async () => {
  const { startGateway } = await shopOf({ about });
  const names = ['Authorization', 'cookie', 'User'];
  const api = await startGateway({ token, forwardHeaders: names, callerHeaders: names });
  const send = (headers: Headers) => post(`${api}/pools/shop/about`, { 'rserpool-token': token, ...headers });
  const sent = { ...bearer('ann'), cookie: ['a=1', 'b=2'], user: 'root', other: 'x', traceparent: 't' };
  expect((await send(sent)).json.meta).toEqual({
    'http.authorization': 'Bearer ann',
    'http.cookie': 'a=1; b=2',
    'http.user': 'root',
    traceparent: 't',
  });
  expect((await send({ ...bearer(token), cookie: `t=${token}`, tracestate: token })).json.meta).toEqual({});
  expect((await send({ user: ['ann', 'root'] })).status).toBe(400);
  await expect(startGateway({ forwardHeaders: ['*'] })).rejects.toThrow('expected a name');
});

test('another site cannot make a call with the cookies of a visitor', async () => {
  const origin = 'https://shop.example';
  const { startGateway } = await shopOf({ about });
  const api = await startGateway({
    forwardHeaders: ['cookie'],
    callerHeaders: ['cookie'],
    origins: [origin],
  });
  const url = `${api}/pools/shop/about`;
  const cases: [Headers, number][] = [
    [{ origin }, 200],
    [{}, 200],
    [{ origin: 'https://other.example' }, 403],
    [{ origin: 'null' }, 403],
    [{ 'content-type': 'Text/Plain; a=application/json' }, 415],
    [{ 'content-type': 'application/x-www-form-urlencoded' }, 415],
    [{ 'content-type': '' }, 415],
  ];
  for (const [headers, status] of cases)
    expect((await post(url, { cookie: 'a=1', ...headers })).status).toBe(status);
  const headers = { origin, 'access-control-request-headers': 'content-type' };
  expect((await request(url, { method: 'OPTIONS', headers })).headers).toMatchObject({
    'access-control-allow-credentials': 'true',
    'access-control-allow-headers': 'content-type',
  });
});

test('lists and calls are separate permissions', async () => {
  const { startGateway } = await shopOf({ about });
  const statuses = async (api: string, text: string) => [
    (await request(`${api}/pools`, { headers: bearer(text) })).statusCode,
    (await post(`${api}/calls/shop/about`, bearer(text))).status,
    (await post(`${api}/calls/other/about`, bearer(text))).status,
  ];
  const guarded = await startGateway({ token, listToken, callToken });
  expect(await statuses(guarded, token)).toEqual([200, 200, 404]);
  expect(await statuses(guarded, listToken)).toEqual([200, 403, 403]);
  expect(await statuses(guarded, callToken)).toEqual([403, 200, 404]);
  expect(await statuses(guarded, 'ann')).toEqual([401, 401, 401]);
  expect(await statuses(await startGateway({ publicPools: ['shop'] }), '')).toEqual([401, 200, 401]);
  await expect(startGateway({ publicPools: ['shops'] })).rejects.toThrow("got 'shops'");
});

test('a token file is read again, and a broken one changes nothing', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-token-'));
  const path = join(folder, 'token');
  writeFileSync(path, `${token}\r\n`);
  const file = watchedToken('--token-file', path, silent);
  onTestFinished(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });
  const api = await (await shopOf({ about })).startGateway({ token: file });
  const statusOf = async (text: string) =>
    (await request(`${api}/pools`, { headers: bearer(text) })).statusCode;
  writeFileSync(path, '');
  await until(() => expect([process.emit('SIGHUP'), file.isBroken]).toEqual([true, true]));
  expect([await statusOf(token), await statusOf('')]).toEqual([200, 401]);
  writeFileSync(path, listToken);
  await until(() => expect([process.emit('SIGHUP'), file.isBroken]).toEqual([true, false]));
  expect([await statusOf(token), await statusOf(listToken)]).toEqual([401, 200]);
});

test("one caller's idempotency key never meets another's", async () => {
  const { startGateway, client } = await shopOf({ about });
  const library = connect<{ about: typeof about }>('shop', client);
  onTestFinished(() => library.close());
  const keyAt = async (api: string, headers: Headers = {}) =>
    (await post(`${api}/pools/shop/about`, { 'idempotency-key': '1', ...headers })).json.key;
  const { key } = await library.about(undefined, { key: '1' });
  expect(await keyAt(await startGateway())).toBe(key);
  const api = await startGateway({
    forwardHeaders: ['authorization', 'x-request-id', 'x-forwarded-user'],
    callerHeaders: ['authorization', 'x-forwarded-user'],
  });
  const keys = [key, await keyAt(api), await keyAt(api, bearer('ann')), await keyAt(api, bearer('bob'))];
  expect(new Set([...keys, await keyAt(api, { 'x-forwarded-user': 'ann' })]).size).toBe(5);
  expect(await keyAt(api, { ...bearer('ann'), 'x-request-id': '2' })).toBe(keys[2]);
  const byCookie = await startGateway({ forwardHeaders: ['cookie'], callerHeaders: ['cookie:id'] });
  const ann = await keyAt(byCookie, { cookie: 'id=ann; seen=1' });
  expect(await keyAt(byCookie, { cookie: 'seen=2; id=ann' })).toBe(ann);
  expect(await keyAt(byCookie, { cookie: 'id=bob; seen=1' })).not.toBe(ann);
});

class Notes {
  text = '';
  write(text: string): number {
    return (this.text += text).length;
  }
  pay(_: unknown, { key }: Call): string {
    this.text += '.';
    return key;
  }
}

test('a key belongs to its session, whichever of its tokens comes with it', async () => {
  const api = await (await shopOf(Notes)).startGateway();
  const pay = async (key: string, session = '') => {
    const { json, headers } = await post(`${api}/pools/shop/pay`, {
      'idempotency-key': key,
      'rserpool-session': session,
    });
    return { answer: json, session: String(headers['rserpool-session']) };
  };
  const [one, other] = [await pay('1'), await pay('1')];
  expect(other.answer).toBe(one.answer); // it may be a retry
  const second = await pay('2', one.session);
  const later = await pay('3', one.session);
  expect((await pay('2', later.session)).answer).toBe(second.answer);
  expect((await pay('2', second.session)).answer).toMatchObject({ error: { code: 'duplicate-key' } });
  const { answer } = await pay('2', other.session);
  expect([typeof answer, answer === second.answer]).toEqual(['string', false]);
});

test('the token of the largest state travels in the body', async () => {
  const url = `${await (await shopOf(Notes)).startGateway()}/calls/shop/write`;
  const first = await post(url, {}, { input: 'x'.repeat(64_900) });
  expect(JSON.stringify(first.headers).length).toBeLessThan(1_000);
  expect((await post(url, {}, { input: 'y', session: first.json.session })).json.result).toBe(64_901);
  for (const body of ['x', [], { input: 'y', token: '' }, { session: 1 }])
    expect((await post(url, {}, body)).status).toBe(400);
});

test("no name reaches the client's own methods, or makes a token past the hooks", async () => {
  const around = vi.fn((_: Call, next: () => Promise<unknown>) => next());
  const api = await (await shopOf(Notes, { methods: ['write'], around })).startGateway();
  const { session } = (await post(`${api}/calls/shop/write`, {}, { input: 'x' })).json;
  for (const name of ['save', 'close', 'session', 'then', 'toJSON', 'toString', '__proto__', 'pay', '%20']) {
    const { status, headers } = await post(`${api}/pools/shop/${name}`, { 'rserpool-session': session });
    expect([name, status, headers['rserpool-session']]).toEqual([name, 404, session]);
  }
  expect(around).toHaveBeenCalledOnce();
});

test('the text of an exception stays at its server, and one that is meant for the caller arrives', async () => {
  const log = vi.fn();
  const service = {
    breaks: (): never => {
      throw new Error('password=1');
    },
    passesOn: (): Promise<unknown> => inner.breaks(),
    refuses: (): never => {
      throw new CallError('failed', 'try tomorrow', { data: 1 });
    },
  };
  const { startGateway, client } = await shopOf(service);
  const inner = connect<{ breaks(): unknown }>('shop', client);
  onTestFinished(() => inner.close());
  const api = await startGateway({ log });
  for (const method of ['breaks', 'passesOn']) {
    const { status, json } = await post(`${api}/pools/shop/${method}`);
    expect([status, JSON.stringify(json)]).toEqual([500, expect.not.stringContaining('password')]);
    expect(JSON.stringify(json)).toContain("the server's log says why");
    expect(log).toHaveBeenLastCalledWith('error', 'call failed', {
      text: "the server's log has the exception. Only the message of a CallError reaches the caller.",
      code: 'failed',
      pool: 'shop',
      method,
    });
  }
  expect((await post(`${api}/pools/shop/refuses`)).json).toMatchObject({
    error: { message: 'try tomorrow', data: 1 },
  });
});

test('a public caller does not learn what the gateway cannot reach', async () => {
  const { startGateway, client } = await shopOf({ hangs: () => new Promise(() => undefined) });
  const api = await startGateway({ publicPools: ['shop'], calling: { ...client, timeoutMs: 1 } });
  const error = {
    code: 'timeout',
    message: expect.stringMatching(/^\w+: no server has answered$/) as string,
  };
  expect(await post(`${api}/calls/shop/hangs`)).toMatchObject({ status: 504, json: { error } });
});

test("a page's request that is malformed, or names another's key, reaches no handler", async () => {
  const handler = vi.fn();
  const url = `${await (await shopOf({ handler })).startGateway()}/calls/shop/handler`;
  const good = { id: '1', run: 'a', tries: 0, input: '1' };
  const position = (more: object) => JSON.stringify({ attempts: 0, items: 0, hasCheckpoint: false, ...more });
  for (const body of [
    undefined,
    null,
    { ...good, tries: -1 },
    { ...good, input: '{' },
    { ...good, position: 'null' },
    { ...good, position: position({ items: 0.5 }) },
    { ...good, position: position({ key: '["shop","1"]' }) },
  ])
    expect((await post(url, { 'content-type': requestType }, body)).status).toBe(400);
  expect(handler).not.toHaveBeenCalled();
  const body = JSON.stringify({ ...good, position: position({}) });
  await (await request(url, { method: 'POST', headers: { 'content-type': requestType }, body })).body.text();
  expect(handler).toHaveBeenCalledOnce();
});

test('an unfinished call hands out the token that continues it', async () => {
  const [charge, ship] = [vi.fn(), vi.fn().mockRejectedValueOnce(new Error('secret'))];
  const { startGateway } = await shopOf(
    class {
      async buy(_: unknown, { step }: Call): Promise<void> {
        await step('charge', charge);
        await step('ship', ship);
      }
    },
  );
  const url = `${await startGateway()}/calls/shop`;
  const { status, json } = await post(`${url}/buy`);
  const { session, message } = (json as unknown as { error: Record<string, string> }).error;
  expect([status, message?.includes('secret')]).toEqual([503, false]);
  expect((await post(`${url}/buy`, {}, { session })).status).toBe(200);
  expect([charge.mock.calls.length, ship.mock.calls.length]).toEqual([1, 2]);
});
