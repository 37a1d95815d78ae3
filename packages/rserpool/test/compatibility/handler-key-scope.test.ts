import { connect } from 'rserpool/browser';
import { handler } from 'rserpool/handler';
import type { Call, HandlerOptions } from 'rserpool/handler';
import { expect, test } from 'vitest';
import { logLine } from '../../../pool/src/log.ts';

type Options = Pick<HandlerOptions, 'callerHeaders' | 'forwardHeaders' | 'owner'>;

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

test('a key that depends on the default headers is reported once, with the remedies', async () => {
  const { warnings, client, keyWith } = shopOf({});
  await client.pay(5);
  expect(warnings).toEqual([]);
  const first = await keyWith('sid=ann; seen=1');
  expect(warnings).toEqual([expect.stringMatching(/authorization, cookie\..*callerHeaders.*'owner'/)]);
  expect(await keyWith('sid=ann; seen=2')).not.toBe(first);
  expect(warnings).toHaveLength(1);
});

test.each<Options>([{}, { callerHeaders: ['Cookie', 'Authorization'] }])(
  '%j keeps the keys of 0.4.0',
  async (options) => {
    expect(await shopOf(options).keyWith('sid=ann')).toBe('eotC6OdvGAIPmnQ0u1wBNtlK7IA9YIw8CLsIfWj2n4k');
  },
);

test.each<Options>([
  { callerHeaders: ['cookie:sid'] },
  { callerHeaders: ['cookie:sid'], forwardHeaders: [] },
  { owner },
])('%o scopes keys to the user', async (options) => {
  const { warnings, keyWith } = shopOf(options);
  const key = await keyWith('sid=ann; seen=1');
  expect(await keyWith('seen=2; sid=ann')).toBe(key);
  expect(await keyWith('sid=bob; seen=1')).not.toBe(key);
  expect(warnings).toEqual([]);
});

test.each<Options>([{ callerHeaders: [] }, { forwardHeaders: [] }, { owner }])(
  'with %o, visitors share their keys',
  async (options) => {
    const { warnings, keyWith } = shopOf(options);
    expect(await keyWith('visitor=1')).toBe(await keyWith('visitor=2'));
    expect(warnings).toEqual([]);
  },
);

test.each<Options>([{}, { owner }, { callerHeaders: ['x-absent'] }])(
  'a class with %o scopes keys to the session',
  async (options) => {
    const { warnings, keyWith, newSession } = shopOf(options, Payments);
    const session = newSession();
    const key = await keyWith('sid=ann; seen=1', session);
    expect(await keyWith('sid=ann; seen=2', session)).toBe(key);
    expect(await keyWith('sid=ann; seen=1', newSession())).not.toBe(key);
    expect(warnings).toEqual([]);
  },
);

test.each(['cookie:SID', 'x-usr'])('the misspelt name %s is reported once', async (name) => {
  const { warnings, keyWith } = shopOf({ callerHeaders: ['cookie:tenant', name] });
  await keyWith('tenant=1; sid=ann');
  await keyWith('tenant=1; sid=bob');
  expect(warnings).toEqual([expect.stringContaining(`lacks '${name}', which callerHeaders names`)]);
});

test('callerHeaders beside owner is reported as having no effect', async () => {
  const { warnings, keyWith } = shopOf({ owner, callerHeaders: ['cookie:visitor'] });
  expect(await keyWith('visitor=1')).toBe(await keyWith('visitor=2'));
  expect(warnings).toEqual([expect.stringContaining("no effect with 'owner'")]);
});

test.each(['callerHeaders', 'forwardHeaders'])('an error in %s names that option', (option) => {
  for (const value of [['*'], ['cookie:'], 'cookie'])
    expect(() => shopOf({ [option]: value })).toThrow(`${option}: expected`);
});
