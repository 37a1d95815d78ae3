// Plants a marker in every secret option, in every shape, and searches errors and logs for it.
import { inspect } from 'node:util';
import { connect as connectBrowser } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { formatThrown } from '../../../pool/src/format-thrown.ts';
import { PoolElement, PoolUser } from '@rserpool/pool';
import { connect, Registrar, saveSession, serve } from '../../src/index.ts';
import type { Call, Log } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';

const marker = 'c0ffee';
/** The marker as text, and as `inspect` prints its bytes. */
const leak = /c0 ?ff ?ee|192,\s*255/i;
const hexKey = `${marker.repeat(10)}0123`;
const password = `pw-${marker}`;
const pem = `-----BEGIN PRIVATE KEY-----\n${marker}\n-----END PRIVATE KEY-----\n`;
const bytes = Buffer.from(hexKey, 'hex');

const keyTexts = [hexKey, `1:${hexKey}`, pem, `${marker}Zk/Q9xLm2+Vb7RtYw4NpAs8Dg==`, `Bearer ${marker}`];
const containers = [
  [hexKey, hexKey],
  [password],
  { 1: password },
  { key: password },
  { [hexKey]: 1 },
  new Set([password]),
  new Map([[hexKey, bytes]]),
  bytes,
  new Uint8Array(bytes),
  new Uint8Array(bytes).buffer,
  [...bytes],
  Promise.resolve(password),
  Object(password) as object,
  Object.assign(() => 1, { password }),
];
const shapes: readonly unknown[] = [...keyTexts, ...containers];

class Cart {
  items = 0;
  add(): number {
    return ++this.items;
  }
}

/** Everything that a logger or a crash reporter could print. */
function dump(value: unknown): string {
  return inspect(value, { depth: 8, showHidden: true, maxStringLength: null });
}

/** Tries all values. Some are valid for some options, but at least one must be rejected with `expected`. */
async function expectNoLeak(
  values: readonly unknown[],
  expected: string,
  use: (value: never, log: Log) => unknown,
): Promise<void> {
  const output: string[] = [];
  const warnings = vi
    .spyOn(process, 'emitWarning')
    .mockImplementation((text) => void output.push(dump(text)));
  onTestFinished(() => warnings.mockRestore());
  for (const value of values) {
    try {
      const started = await use(value as never, (...entry) => void output.push(dump(entry)));
      if (started instanceof Registrar) await started.stop();
      if (started instanceof PoolUser) await started.close();
    } catch (error) {
      output.push(dump(error));
    }
  }
  expect(output.filter((text) => leak.test(text))).toEqual([]);
  expect(output.join()).toContain(expected);
}

/** Options are checked before the signal, so nothing connects. */
const offline = { registrars: [], signal: AbortSignal.abort() };
const served = { ...offline, methods: ['add'], signals: false } as const;
const element = { ...offline, pool: 'carts', commits: false, serve: () => undefined };
const startRegistrar = (options: object): Promise<Registrar> =>
  Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...options });

describe('an error never shows', () => {
  test.each<[string, string, (value: never, log: Log) => unknown]>([
    ['serve', 'key', (key, log) => serve('carts', Cart, { ...served, log, key })],
    ['handler', 'key', (key, log) => handler(Cart, { pool: 'carts', methods: ['add'], log, key })],
    ['PoolElement', 'cookies', (cookies, log) => PoolElement.register({ ...element, log, cookies })],
    [
      'PoolElement',
      'cookies.keys',
      (keys, log) => PoolElement.register({ ...element, log, cookies: { keys, sealingKeyId: 1 } }),
    ],
    ['Registrar', 'tls', (tls, log) => startRegistrar({ log, tls })],
    ['Registrar', 'tlsFiles', (tlsFiles, log) => startRegistrar({ log, tlsFiles })],
    ['saveSession', 'saveSession', (token) => saveSession(token)],
  ])('the secret of %s in %s', (_, option, use) =>
    expectNoLeak([...shapes, password], `${option}: expected`, use),
  );

  test.each<[string, (value: unknown) => object]>([
    ['credential', (credential) => ({ credential })],
    ['tlsFiles.key', (key) => ({ tlsFiles: { key } })],
    ['tlsFiles.certificate', (key) => ({ tlsFiles: { certificate: key, key } })],
    ['tlsFiles.ca', (ca) => ({ tlsFiles: { ca } })],
    ['tlsFiles.pskFile', (pskFile) => ({ tlsFiles: { pskFile } })],
    ['access', (access) => ({ tlsFiles: {}, access })],
    ['options.key', (key) => ({ transport: 'tls', tls: { server: { key } } })],
    ['options.passphrase', (passphrase) => ({ transport: 'tls', tls: { server: { key: pem, passphrase } } })],
    ['options.ticketKeys', (ticketKeys) => ({ transport: 'tls', tls: { server: { ticketKeys } } })],
    ['transport', (transport) => ({ transport })],
  ])('key material in %s', (option, optionsOf) =>
    expectNoLeak(shapes, option, (value, log) => startRegistrar({ ...optionsOf(value), log })),
  );

  test.each(['KEY', 'CREDENTIAL', 'TLS', 'TLS_CA', 'TLS_PSK_FILE'])('key material in RSERPOOL_%s', (name) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    return expectNoLeak([...keyTexts, JSON.stringify([hexKey])], 'invalid-argument', (value, log) => {
      vi.stubEnv(`RSERPOOL_${name}`, value);
      return serve('carts', Cart, { ...served, log });
    });
  });

  test.each<[string, (options: never) => unknown]>([
    ['the pool of serve', (options) => serve(options, Cart, served)],
    ['the handlers of serve', (options) => serve('carts', options, offline as never)],
    ['the pool of connect', (options) => connect(options, offline)],
    ['the handlers of handler', (options) => handler(options, { pool: 'carts', methods: [] })],
    ['an array', (options) => new PoolUser([options] as never)],
  ])('options in the place of %s', (_, use) =>
    expectNoLeak([{ key: password }, [password]], 'invalid-argument', use),
  );

  test('session tokens, metadata or headers', async () => {
    const { pool } = await servedPool(Cart, { key: hexKey });
    const values = [...shapes, password];
    await expectNoLeak(values, 'from: expected', (from) => pool.session({ from }).add());
    await expectNoLeak(values, 'session: expected', (token) => pool.session(token));
    await expectNoLeak(values, 'meta: expected', (meta) => pool.session().add(undefined, { meta }));
    await expectNoLeak(values, 'meta.login: expected', (login) =>
      pool.session().add(undefined, { meta: { login } }),
    );
    const fetch = (): Promise<Response> => Promise.resolve(new Response(null, { status: 401 }));
    await expectNoLeak([{ authorization: `${password}\nx` }, password], 'invalid headers', (headers) =>
      connectBrowser<{ hello(): string }>('http://localhost/api', { headers, fetch }).hello(),
    );
  });
});

describe('a logged exception', () => {
  /** Has secrets where axios, got and pg put them. */
  function failLikeAClient(): never {
    const attached = { config: { headers: { Authorization: password } }, detail: password };
    const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED', ...attached });
    const cause = new AggregateError([refused, { status: 401, ...attached }]);
    throw Object.assign(
      new Error(`GET https://me:${password}@pay.example/v1?key=${password}`, { cause }),
      attached,
    );
  }

  test('keeps its stack, codes and causes, but no credentials', async () => {
    const logged = new Map<string, string>();
    const log: Log = (_level, event, fields) => void logged.set(event, dump(fields));
    class Shop {
      plain(): void {
        failLikeAClient();
      }
      async stepped(_: undefined, { step }: Call): Promise<void> {
        await step('charge', failLikeAClient);
      }
    }
    const route = handler(Shop, { pool: 'shop', methods: ['plain', 'stepped'], key: hexKey, log });
    const shop = connectBrowser<typeof route>('http://localhost/api', {
      timeoutMs: 100_000,
      silenceTimeoutMs: 100_000,
      fetch: (url, init) => route(new Request(url, init)),
    });
    const results = await Promise.allSettled([shop.session().plain(), shop.session().stepped()]);
    const healthy = vi.fn(() => true).mockImplementationOnce(failLikeAClient);
    await servedPool(Cart, { key: hexKey, log, healthy, healthCheckIntervalMs: 10 });

    for (const event of ['handler threw', 'step threw', 'healthy threw'])
      expect(logged.get(event), event).toMatch(
        /pay\.example\/v1.*secrets\.test\.ts.*ECONNREFUSED.*status: 401/s,
      );
    expect(dump([logged, results])).not.toMatch(leak);
  });

  test('keep their message inside an array, and beside a getter that throws', () => {
    const error = Object.defineProperty(new Error('card declined'), 'code', { get: failLikeAClient });
    expect(formatThrown([error])).toContain('error 1 of 1: Error: card declined');
  });

  test('may be any value', () => {
    for (const value of [...containers, pem, `Bearer ${password}`])
      expect(formatThrown(value)).not.toMatch(leak);
    const cyclic = { message: 'Bearer token missing', cause: {} };
    cyclic.cause = cyclic;
    expect(formatThrown(cyclic)).toBe('Bearer token missing\n  cause: (shown above)');
    expect(formatThrown(new Proxy({}, { get: failLikeAClient }))).toBe(
      '(a value whose properties cannot be read)',
    );
    expect([undefined, null, 'text', 7].map(formatThrown)).toEqual(['undefined', 'null', "'text'", '7']);
  });
});

test("the browser client's errors omit the password of its URL", async () => {
  const client = connectBrowser<{ hello(): string }>(`http://me:${password}@localhost/api`, {
    fetch: () => Promise.resolve(new Response('', { status: 404 })),
  });
  await expect(client.hello()).rejects.toThrow('status 404 from http://[redacted]@localhost/api');
});
