// Whom the `key` of a browser's call belongs to.
import { connect } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';
import type { Call, HandlerOptions } from 'rserpool/rpc/handler';
import { expect, test } from 'vitest';
import { logLine } from '../../../pool/src/log.ts';

type Options = Pick<HandlerOptions, 'forwardHeaders' | 'owner'>;

class Payments {
  pay(_: number, call: Call): string {
    return call.key;
  }
}
const owner = (call: Call) => /sid=(\w+)/.exec(call.meta['http.cookie'] ?? '')?.[1];

function shopOf(options: Options, service: object = new Payments()) {
  const warnings: string[] = [];
  const route = handler(service as Payments, {
    ...options,
    pool: 'shop',
    methods: ['pay'],
    key: '5e'.repeat(32),
    log(level, event, fields = {}) {
      if (level === 'warn') warnings.push(logLine(event, fields));
    },
  });
  let cookie = '';
  const open = <Api extends object>() =>
    connect<Api>('http://localhost/shop', {
      timeoutMs: 600_000,
      headers: () => ({ cookie }),
      fetch: (url, init) => route(new Request(url, init)),
    });
  const client = open<Payments>();
  const keyWith = (sent: string, caller: Pick<typeof client, 'pay'> = client) => {
    cookie = sent;
    return caller.pay(5, { key: 'order-1' });
  };
  return { warnings, client, keyWith, newSession: () => open<typeof Payments>().session() };
}

test('with an owner, a key belongs to the user, whatever other cookies there are', async () => {
  const { warnings, keyWith } = shopOf({ owner });
  const key = await keyWith('sid=ann; seen=1');
  expect(key).toBe('2XGmI_vdTNu4DFVJeSgT5lckbXE-G2nhRHW-uwhoWdM'); // keys never change
  expect(await keyWith('seen=2; sid=ann')).toBe(key);
  expect(await keyWith('sid=bob; seen=1')).not.toBe(key);
  expect(warnings).toEqual([]);
});

test('visitors for whom `owner` returns nothing share their keys', async () => {
  const { warnings, keyWith } = shopOf({ owner });
  expect(await keyWith('visitor=1')).toBe(await keyWith('visitor=2'));
  expect(warnings).toEqual([]);
});

test.each<Options>([{}, { forwardHeaders: [] }])(
  'an object with %o rejects a key, but not a call without one',
  async (options) => {
    const { client, keyWith } = shopOf(options);
    await expect(keyWith('sid=ann')).rejects.toThrow("a browser's 'key' must belong to a session or a user");
    expect(await client.pay(5)).not.toBe(await client.pay(5));
  },
);

test.each<Options>([{}, { owner }])('a class with %o scopes keys to the session', async (options) => {
  const { warnings, keyWith, newSession } = shopOf(options, Payments);
  const session = newSession();
  const key = await keyWith('sid=ann; seen=1', session);
  expect(await keyWith('sid=ann; seen=2', session)).toBe(key);
  expect(await keyWith('sid=ann; seen=1', newSession())).not.toBe(key);
  expect(warnings).toEqual([]);
});

test.each([[['*']], [['cookie:']], ['cookie']])('forwardHeaders: %j is rejected', (forwardHeaders) => {
  expect(() => shopOf({ forwardHeaders } as Options)).toThrow('forwardHeaders: expected');
});
