import { until } from '@rserpool/testkit/until';
import { type Call, CallError, serve } from 'rserpool/rpc';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FollowedPool, startHttpApi } from '../src/index.ts';
import { servingOf } from './front-door.ts';
import { host, poolOf, portOf } from './pools.ts';

class Cart {
  count = 0;
  add(count: number): number {
    if (count < 0) throw new CallError('negative', 'not below zero', { data: { count } });
    return (this.count += count);
  }
  async *fill(count: number): AsyncGenerator<number> {
    while (this.count < count) yield await Promise.resolve(++this.count);
    if (count === 1) throw new Error('broken');
  }
}

async function gatewayTo(...services: object[]) {
  const { client, options, registrar } = await poolOf([]);
  for (const service of services) {
    const server = await serve('shop', service, { ...client, ...servingOf(service) });
    onTestFinished(() => server.abort());
  }
  const pool = new FollowedPool('shop', client);
  onTestFinished(() => pool.close());
  const port = await portOf(startHttpApi([pool], { ...options, calling: { ...client, timeoutMs: 60_000 } }));
  const url = `http://${host}:${port}/v1/pools/shop/`;
  const post = async (method: string, body: string | Buffer = '', headers: Record<string, string> = {}) => {
    const response = await fetch(url + method, { method: 'POST', body, headers });
    const lines = (await response.text())
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line));
    const session = { 'rserpool-session': response.headers.get('rserpool-session') ?? '' };
    return { status: response.status, lines, session };
  };
  return { url, post, pool, registrar };
}

test('the first call goes to the known servers while no registrar runs', async () => {
  const { post, pool, registrar } = await gatewayTo(Cart);
  await pool.ready;
  await registrar.stop();
  await until(() => expect(pool.isStale).toBe(true));
  expect((await post('add', '2')).lines).toEqual([2]);
});

test('the token carries the session, and a failed call leaves it as it is', async () => {
  const { post } = await gatewayTo(Cart, Cart);
  const { session } = await post('add', '\uFEFF2\r\n');
  const error = { code: 'negative', message: 'not below zero', data: { count: -1 }, mayBeDone: false };
  expect(await post('add', '-1', session)).toEqual({ status: 422, lines: [{ error }], session });
  expect((await post('add', '3', session)).lines).toEqual([5]);
  expect((await post('add', '3')).lines).toEqual([3]);
  for (const token of ['null', session['rserpool-session'].slice(0, -4)]) {
    const refusal = { status: 400, lines: [{ error: { code: 'state-refused' } }] };
    expect(await post('add', '1', { 'rserpool-session': token })).toMatchObject(refusal);
  }
});

test('an empty stream is a stream, also if the caller has not asked for one', async () => {
  const { url } = await gatewayTo(Cart);
  const response = await fetch(`${url}fill`, { method: 'POST', body: '0' });
  expect(response.headers.get('content-type')).toBe('application/x-ndjson');
  expect(await response.json()).toMatchObject({ end: true });
});

test('a stream ends with its token, or with its error', async () => {
  const { post } = await gatewayTo(Cart);
  const { lines } = await post('fill', '2');
  expect(lines).toMatchObject([{ item: 1 }, { item: 2 }, { end: true }]);
  const { session } = lines[2] as { session: string };
  expect((await post('add', '1', { 'rserpool-session': session })).lines).toEqual([3]);
  expect((await post('fill', '1')).lines).toMatchObject([{ item: 1 }, { error: { code: 'failed' } }]);
  expect((await post('fill', '0', { accept: 'application/x-ndjson' })).lines).toMatchObject([{ end: true }]);
});

test('calls to an object are balanced, and have no token', async () => {
  const { post } = await gatewayTo({ who: () => 'a' }, { who: () => 'b' });
  const answers = [];
  // The choice is random: all of 40 calls go to one server once in 2 ** 39 runs.
  for (let count = 0; count < 40; count++) answers.push(await post('who'));
  expect(new Set(answers.flatMap(({ lines }) => lines))).toEqual(new Set('ab'));
  expect(answers[0]?.session).toEqual({ 'rserpool-session': '' });
});

test('a caller who asks for a stream gets a single result as its only item', async () => {
  const { post } = await gatewayTo({ one: () => [1, 2], none: () => undefined });
  const accept = { accept: 'application/x-ndjson' };
  expect((await post('one', '', accept)).lines).toEqual([{ item: [1, 2] }, { end: true }]);
  expect((await post('none', '', accept)).lines).toEqual([{ end: true }]);
});

test('results beyond JSON, idempotency keys and traces arrive', async () => {
  const { post } = await gatewayTo({
    values: () => [
      2n ** 64n,
      NaN,
      new Date(0),
      new Map([[1, new Set([2])]]),
      Buffer.from('hi'),
      new ArrayBuffer(1),
    ],
    about: (_: unknown, { key, meta }: Call) => ({ key, meta }),
  });
  expect((await post('values')).lines).toEqual([
    ['18446744073709551616', 'NaN', '1970-01-01T00:00:00.000Z', [[1, [2]]], 'aGk=', 'AA=='],
  ]);
  const about = async (key: string) =>
    (await post('about', '', { 'idempotency-key': key, traceparent: 't' })).lines;
  expect(await about('1')).toMatchObject([{ meta: { traceparent: 't' } }]);
  expect(await about('1')).toEqual(await about('1'));
  expect(await about('1')).not.toEqual(await about('2'));
});

test('bad requests reach no handler', async () => {
  const echo = vi.fn((input: unknown) => input);
  const { post } = await gatewayTo({ echo });
  for (const method of ['other', 'close', 'session', 'then', 'constructor', '__proto__'])
    expect((await post(method)).status).toBe(404);
  for (const body of ['a=1', '{"id":9007199254740993}', Buffer.from('"é"', 'latin1')])
    expect((await post('echo', body)).status).toBe(400);
  expect((await post('echo', ' '.repeat(1_000_001))).status).toBe(413);
  expect(echo).not.toHaveBeenCalled();
  const input = ['\\" 9007199254740993', 0.12345678901234568, 1e300];
  expect((await post('echo', JSON.stringify(input))).lines).toEqual([input]);
});

test('a client that leaves cancels its call', async () => {
  const leaving = new AbortController();
  let signal: AbortSignal | undefined;
  const wait = (_: unknown, call: Call): Promise<unknown> => {
    signal = call.signal;
    leaving.abort();
    return new Promise((resolve) => call.signal.addEventListener('abort', () => resolve(0)));
  };
  const { url } = await gatewayTo({ wait });
  await expect(fetch(`${url}wait`, { method: 'POST', signal: leaving.signal })).rejects.toThrow();
  await until(() => expect(signal?.aborted).toBe(true));
});
