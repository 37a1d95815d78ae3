import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { lacks } from '@rserpool/testkit/needs';
import {
  type Log,
  logLine,
  PoolElement,
  PoolUser,
  type PoolUserOptions,
  Registrar,
  type RegistrarOptions,
  type SecurityOptions,
  silent,
} from 'rserpool';
import type { PoolElementOptions, ServedSession } from 'rserpool';
import { describe, test as plainTest } from 'vitest';
import { registrarMetrics } from '../../pool/src/http/registrar-metrics.ts';
import { noOpenssl, TestAuthority } from '../../cli/test/test-certificates.ts';
import { TestKeys } from './test-keys.ts';

const waiting = { timeout: 20_000 };

/** One registrar with its servers and clients. */
class Site {
  readonly keys = new TestKeys();
  logged = '';
  readonly #registrars: string[] = [];
  readonly #ends: (() => Promise<void>)[] = [];
  readonly #log: Log = (_, event, fields = {}) => void (this.logged += `${logLine(event, fields)}\n`);

  as(identity: string): SecurityOptions {
    return { credential: this.keys.path(identity) };
  }

  async registrar(options: RegistrarOptions = this.as('registrar')): Promise<Registrar> {
    const registrar = await Registrar.start({
      asap: '127.0.0.1:0',
      enrp: '127.0.0.1:0',
      log: this.#log,
      ...options,
    });
    this.#registrars.push(registrar.asapAddress);
    this.#ends.push(() => registrar.stop());
    return registrar;
  }

  async server(options: Partial<PoolElementOptions> = this.as('server')): Promise<PoolElement> {
    const element = await PoolElement.register({
      pool: 'orders',
      commits: false,
      serve: () => undefined,
      registrars: this.#registrars,
      log: silent,
      ...options,
    });
    this.#ends.push(() => element.deregister(200));
    return element;
  }

  user(options: PoolUserOptions = this.as('client')): PoolUser {
    const user = new PoolUser({ registrars: this.#registrars, log: silent, ...options });
    this.#ends.push(() => {
      for (const session of user.sessions) session.abort();
      return user.close();
    });
    return user;
  }

  /** The error of a client. */
  failure(options?: PoolUserOptions): Promise<string> {
    return this.user(options)
      .resolve('orders', { timeoutMs: 3_000 })
      .then(() => 'none', String);
  }

  async close(): Promise<void> {
    for (const end of this.#ends.reverse()) await end();
    this.keys.remove();
  }
}

const test = plainTest.extend<{ site: Site }>({
  site: async ({}, use) => {
    const site = new Site();
    await site.keys.update();
    await use(site);
    await site.close();
  },
});

describe('files that change', { concurrent: true }, () => {
  test.for([
    ['access.txt', '', 'at least one rule'],
    ['access.txt', 'client uses *', 'line 1'],
    ['tls.crt', 'renewed', 'expected PEM certificates'],
    ['tls.key', '', 'expected the PEM key'],
    ['ca.crt', '-----BEGIN CERTIFICATE-----\nMIIB', 'expected PEM certificates'],
    ['tls.crt', undefined, 'ENOENT'],
  ] as const)('%s as %j leaves the last good one in use', async ([name, text, message], { site, expect }) => {
    const metrics = registrarMetrics(await site.registrar());
    if (text === undefined) rmSync(site.keys.path(`registrar/${name}`));
    else site.keys.write(`registrar/${name}`, text);
    await expect.poll(() => site.logged, waiting).toMatch(new RegExp(`files not reloaded.*${message}`));
    expect(metrics.metrics()).toMatch(/reload_failed{.*} 1/);
    await site.server();
    await site.keys.update();
    await expect.poll(() => metrics.metrics(), waiting).toMatch(/reload_failed{.*} 0/);
  });

  test('cookies are sealed with the state key, and follow its rotation', async ({ site, expect }) => {
    await site.registrar();
    const serve = async (session: ServedSession): Promise<void> => {
      for await (const message of session) {
        session.saveState(message.data);
        await session.send(session.state ?? 'new');
      }
    };
    const first = await site.server({ ...site.as('server'), serve });
    const session = await site.user().openSession('orders', { commits: false });
    site.keys.write('server/state.key', 'ab'.repeat(32));
    await once(first, 'state-key');
    await session.request('saved');
    const second = await site.server({ ...site.as('server'), serve });
    let origin: unknown;
    second.on('session', (served) => served.on('state', (_, its) => (origin = its)));
    await first.abort();
    expect((await session.request('next')).text()).toBe('saved');
    expect(origin).toMatchObject({ sequence: 1 }); // plain cookies have none
  });

  test('a removed client loses its session', async ({ site, expect }) => {
    await site.registrar();
    const server = await site.server();
    await site.user().openSession('orders', { commits: false });
    await site.keys.update(site.keys.read('access.txt').replace(/^client.*/m, ''));
    await expect.poll(() => server.state.denied, waiting).toBeGreaterThan(0);
    expect(server.sessions.size).toBe(0);
  });

  test.for(['', 'server serve payments'])(
    'a server with the rules %j leaves its pool, and returns with its rule',
    async (rule, { site, expect }) => {
      const registrar = await site.registrar();
      await site.server();
      site.keys.write('registrar/access.txt', `registrar registrar\n${rule}`);
      await expect.poll(() => registrar.state.pools, waiting).toEqual([]);
      await site.keys.update();
      await expect.poll(() => registrar.state.pools, waiting).toHaveLength(1);
    },
  );

  test('a removed registrar loses its peers, and is not ready', async ({ site, expect }) => {
    await site.keys.update('registrar registrar\nwest registrar');
    const first = await site.registrar();
    const west = await site.registrar({ ...site.as('west'), peers: [first.enrpAddress] });
    await expect.poll(() => west.state.ready, waiting).toBe(true);
    await site.keys.update('registrar registrar');
    await expect
      .poll(() => [first.state.peers, west.whyNotReady], waiting)
      .toEqual([[], 'refused by its peers']);
  });

  test('a removed pre-shared key loses its connection', async ({ site, expect }) => {
    const [one, other] = [`a:${'1'.repeat(64)}\n`, `b:${'2'.repeat(64)}\n`];
    const registrar = await site.registrar({
      tlsFiles: { pskFile: site.keys.write('all.txt', one + other) },
    });
    await site.server({ tlsFiles: { pskFile: site.keys.write('b.txt', other) } });
    site.keys.write('all.txt', one);
    await expect.poll(() => registrar.state.pools, waiting).toEqual([]);
    expect(site.logged).toContain("the key 'b' was removed");
  });

  test('a server of an authority that was removed loses its connection', async ({ site, expect }) => {
    const registrar = await site.registrar();
    cpSync(site.keys.path('server'), site.keys.path('forgotten'), { recursive: true });
    await site.server(site.as('forgotten'));
    for (let step = 0; step < 3; step++) await site.keys.update(undefined, { rotate: 'authority' });
    await expect.poll(() => registrar.state.pools, waiting).toEqual([]);
    expect(site.logged).toContain("the authority of 'server' is no longer trusted");
  });

  test('an expired certificate is named, makes unready, and can be renewed', async ({ site, expect }) => {
    cpSync(site.keys.path('client'), site.keys.path('valid'), { recursive: true });
    await site.keys.update(undefined, { renew: true, days: -0.01 });
    const registrar = await site.registrar();
    expect(registrar.whyNotReady).toContain('expired at');
    const [ofPeer, ofOwn] = await Promise.all([site.failure(site.as('valid')), site.failure()]);
    expect(ofPeer).toContain("TLS: the peer's certificate has expired");
    expect(ofOwn).toContain('the certificate of this process expired');
    const { credentials } = await site.keys.update(undefined, { days: 0.01 });
    await expect.poll(() => registrar.state.ready, waiting).toBe(true);
    expect(site.logged).toContain('certificate expires soon');
    expect(registrarMetrics(registrar).metrics()).toContain(`} ${Number(credentials[0]?.expires) / 1_000}\n`);
  });

  test('errors name a wrong key, an unknown key and another scope', async ({ site, expect }) => {
    const key = (line: string) => ({
      tlsFiles: { pskFile: site.keys.write(line.replace(':', ''), line.padEnd(66, '0')) },
    });
    await site.registrar({ ...key('a:1'), scope: 'staging' });
    const errors = await Promise.all(
      [key('a:2'), key('b:1'), { ...key('a:1'), scope: 'production' }].map((options) =>
        site.failure(options),
      ),
    );
    expect(errors.join('\n')).toMatch(/keys differ.*\n.*name is unknown.*\n.*'staging' refuses 'production'/);
  });

  test.skipIf(lacks(noOpenssl))(
    "OpenSSL's certificates are checked by host name, and have roles",
    async ({ site, expect, onTestFinished }) => {
      const authority = new TestAuthority('authority');
      onTestFinished(() => authority.remove());
      const files = (name: string) => ({
        ...authority.certify(name, 'DNS:localhost'),
        ca: authority.certificate,
      });
      const { asapAddress } = await site.registrar({
        tlsFiles: files('registrar'),
        access: site.keys.path('access.txt'),
      });
      const registrars = [asapAddress.replace('127.0.0.1', 'localhost')];
      const tlsFiles = files('client');
      const foreign = {
        ...tlsFiles,
        certificate: site.keys.path('client/tls.crt'),
        key: site.keys.path('client/tls.key'),
      };
      const errors = await Promise.all(
        [
          { tlsFiles, registrars },
          { tlsFiles },
          { tlsFiles: { ca: tlsFiles.ca }, registrars },
          { tlsFiles: foreign, registrars },
        ].map((options) => site.failure(options)),
      );
      expect(errors.join('\n')).toMatch(
        /unknown pool.*\n.*does not match.*\n.*wants a client certificate.*\n.*does not trust/,
      );
    },
  );
});
