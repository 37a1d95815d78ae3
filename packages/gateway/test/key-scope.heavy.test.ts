import { until } from '@rserpool/testkit/until';
import { type Call, connect as connectInNode } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { expect, onTestFinished, test } from 'vitest';
import { shopOf } from './front-door.ts';

class Payments {
  pay(_: number, call: Call): string {
    return call.key;
  }
}
const patient = { timeoutMs: 600_000, silenceTimeoutMs: 600_000 };
const clients = {
  browser: (url: string, cookie: string) =>
    connect<Payments>(url, { ...patient, headers: { cookie } }).pay(5, { key: '1' }),
  session: (url: string, cookie: string) =>
    connect<typeof Payments>(url, { ...patient, headers: { cookie } })
      .session()
      .pay(5, { key: '1' }),
  async json(url: string, cookie: string) {
    const headers = { cookie, 'content-type': 'application/json', 'idempotency-key': '1' };
    return (await fetch(`${url}/pay`, { method: 'POST', headers, body: '{"input":5}' })).text();
  },
};
const owner = () => 'ann';
const missing = [expect.stringContaining("lacks 'cookie:typo', which --caller-header names")];

test.each([
  ['browser', {}, ['cookie'], 2, []],
  ['session', {}, ['cookie'], 2, []],
  ['json', { owner }, ['cookie'], 2, []],
  ['browser', { owner }, ['cookie'], 1, []],
  ['browser', {}, ['cookie:sid'], 1, []],
  ['json', {}, ['cookie:typo'], 1, missing],
  ['browser', { owner }, ['cookie:typo'], 1, []],
  ['session', {}, ['cookie:typo'], 2, []],
] as const)(
  'a %s client, a service with %o and the caller headers %j: %i keys for a changing cookie',
  async (client, serving, callerHeaders, keyCount, expected) => {
    const { startGateway } = await shopOf(client === 'session' ? Payments : new Payments(), {
      methods: ['pay'],
      ...serving,
    });
    const warnings: unknown[] = [];
    const api = await startGateway({
      forwardHeaders: ['cookie'],
      callerHeaders,
      log(_level, event, fields) {
        if (/idempotency key|caller header/.test(event)) warnings.push(fields?.['text']);
      },
    });
    const keys = new Set<string>();
    for (const seen of [1, 2]) keys.add(await clients[client](`${api}/calls/shop`, `sid=ann; seen=${seen}`));
    expect(keys.size).toBe(keyCount);
    await until(() => expect(warnings).toEqual(expected));
  },
);

test.each([
  [['Cookie'], 'Cookie'],
  [['X-Request-Id', 'Authorization', 'X-Forwarded-User'], 'Authorization, X-Forwarded-User'],
])('a gateway that forwards %j needs a caller header', async (forwardHeaders, listed) => {
  const { startGateway } = await shopOf(new Payments(), { methods: ['pay'] });
  await expect(startGateway({ forwardHeaders })).rejects.toMatchObject({
    code: 'invalid-argument',
    message: expect.stringContaining(`may identify users: ${listed}.`) as string,
  });
});

// Payment providers store keys, so these literals must never change.
const keyOfAnn = 'http/cMO10A_kTUNBMfvGWwTbXNSeL4QCc7jLbyGdbsDSH0A';
const keyOfAnybody = 'http/1MUSNetrR9XfqZmnW7L0l7uzxj3DTv1SvJCEr0nMuv0';

test.each([
  [['X-Request-Id', 'Cookie', 'Authorization'], ['Cookie', 'Authorization'], keyOfAnn],
  [['X-Request-Id', 'Cookie', 'Authorization'], ['authorization', 'COOKIE', 'cookie'], keyOfAnn],
  [['X-Request-Id', 'traceparent', 'X-Forwarded-For'], [], keyOfAnybody],
  [[], [], keyOfAnybody],
])(
  'forwarded headers %j and caller headers %j give a fixed key',
  async (forwardHeaders, callerHeaders, scopedKey) => {
    const { startGateway, client } = await shopOf(new Payments(), { methods: ['pay'] });
    const library = connectInNode<Payments>('shop', client);
    onTestFinished(() => library.close());
    const api = await startGateway({ forwardHeaders, callerHeaders });
    const headers = {
      authorization: 'Bearer ann',
      cookie: 'sid=ann',
      'x-request-id': '7',
      'content-type': 'application/json',
      'idempotency-key': '1',
    };
    const response = await fetch(`${api}/calls/shop/pay`, { method: 'POST', headers, body: '{"input":5}' });
    // The library's client passes its key on unscoped.
    expect(await response.json()).toMatchObject({ result: await library.pay(5, { key: scopedKey }) });
  },
);
