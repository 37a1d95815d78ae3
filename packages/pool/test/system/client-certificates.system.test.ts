import { readFileSync, writeFileSync } from 'node:fs';
import { rootCertificates } from 'node:tls';
import { endAll, runCli, startRegistrar as startCommand } from '@rserpool/testkit/cli-process';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { noOpenssl, TestAuthority } from '../../../cli/test/test-certificates.ts';
import { silent } from '../../src/index.ts';
import type { NetworkOptions, RegistrarOptions } from '../../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from '../world.ts';

const authority = noOpenssl === undefined ? new TestAuthority('authority') : undefined;
const ca = authority?.certificate ?? '';
const { certificate = '', key = '' } = authority?.certify('server', 'IP:127.0.0.1') ?? {};
const files = { certificate, key, ca };
const step =
  /wants a client certificate.*'clientCertificates: false' \(--no-tls-client-certificates.*beyond loopback, 'insecure'/;

afterAll(() => authority?.remove());
afterEach(async () => {
  vi.unstubAllEnvs();
  await endAll();
});

function rawTls(server: object = {}, own = files): NetworkOptions {
  const pem = { cert: readFileSync(own.certificate), key: readFileSync(own.key), ca: readFileSync(ca) };
  return { tls: { client: pem, server: { ...pem, ...server } } };
}

function fromVariables(clientCertificates?: string): NetworkOptions {
  vi.stubEnv('RSERPOOL_TLS_PSK_FILE', undefined);
  vi.stubEnv('RSERPOOL_TLS_CLIENT_CERTIFICATES', clientCertificates);
  for (const [name, path] of Object.entries(files)) vi.stubEnv(`RSERPOOL_TLS_${name.toUpperCase()}`, path);
  return {};
}

/** Only the server has these options. @returns asks it as a client without a certificate */
async function serveWith(options: NetworkOptions): Promise<() => Promise<string>> {
  const registrars = [await startRegistrar({ tlsFiles: { ...files, clientCertificates: false } })];
  await startElement(registrars, { ...options, serve: echo('S'), log: silent });
  const user = newUser(registrars, { tlsFiles: { ca }, log: silent });
  return async () => ask(await user.openSession('TestPool', { commits: false, deadlineMs: 1_000 }), 'hello');
}

describe.skipIf(lacks(noOpenssl))('a certificate with a private CA', () => {
  test.each<[string, () => NetworkOptions]>([
    ['tlsFiles', () => ({ tlsFiles: files })],
    ['tls', rawTls],
    ['variables', fromVariables],
  ])('from %s refuses a client without a certificate', async (_, options) => {
    const askServer = await serveWith(options());
    await until(() => expect(askServer()).rejects.toThrow(step));
  });

  test.each<[string, () => NetworkOptions]>([
    ['tlsFiles', () => ({ tlsFiles: { ...files, clientCertificates: false } })],
    ['tls', () => rawTls({ requestCert: false })],
    ['variables', () => fromVariables('false')],
  ])('from %s can accept such a client', async (_, options) => {
    const askServer = await serveWith(options());
    await until(async () => expect(await askServer()).toBe('S:hello'));
  });

  const flags = ['--tls-certificate', certificate, '--tls-key', key, '--tls-ca', ca];
  const resolve = (asap: string) => runCli(['resolve', 'Absent', '--registrar', asap, '--tls-ca', ca]);

  test('from flags refuses it, and both sides name the remedy', async () => {
    const registrar = await startCommand(...flags);
    expect((await resolve(registrar.asap)).stderr).toMatch(step);
    expect(await registrar.process.line('no client certificate', 'stderr')).toContain('--no-tls-client-');
  });

  test('the flag and the entry of a configuration file accept it', async () => {
    const config = authority?.path('registrar.yaml') ?? '';
    writeFileSync(config, 'tls-client-certificates: false\n');
    for (const optOut of [['--no-tls-client-certificates'], ['--config', config]]) {
      const { asap } = await startCommand(...flags, ...optOut);
      expect((await resolve(asap)).stderr).toContain('unknown pool');
    }
  });
});

describe.skipIf(lacks(noOpenssl))('a registrar whose certificate has only the usage serverAuth', () => {
  const serverOnly = { ...files, ...authority?.certify('server-only', 'IP:127.0.0.1', 'serverAuth') };
  const peers = ['127.0.0.1:1'];
  const raw = (): NetworkOptions => rawTls({}, serverOnly);

  test.each<[string, () => RegistrarOptions, RegExp]>([
    [
      'peers',
      () => ({ tlsFiles: serverOnly, peers }),
      /lacks the usage clientAuth.*RSERPOOL_TLS_CLIENT_CERTIFICATES=false.*RSERPOOL_INSECURE=true/,
    ],
    [
      'multicast',
      () => ({ tlsFiles: serverOnly, announce: { interfaces: ['127.0.0.1'], ttl: 0 } }),
      /lacks the usage clientAuth/,
    ],
    ['the option tls', () => ({ ...raw(), peers }), /lacks the usage clientAuth.*'requestCert: false'/],
    [
      'no certificate for its peers',
      () => ({ tls: { ...raw().tls, client: {} }, peers }),
      /'tls.client' has no certificate/,
    ],
  ])('does not start with %s', async (_, options, message) => {
    await expect(startRegistrar(options())).rejects.toThrow(message);
  });

  test('starts alone', async () => {
    expect((await startRegistrar({ tlsFiles: serverOnly })).enrpAddress).toContain('tls://');
  });

  test('joins its peer after the step', async () => {
    const tlsFiles = { ...serverOnly, clientCertificates: false };
    const first = await startRegistrar({ tlsFiles });
    await startRegistrar({ tlsFiles, peers: [first.enrpAddress] });
    await until(() => expect(first.state.peers).toHaveLength(1));
  });
});

test.skipIf(lacks(noOpenssl))('public authorities count only beside an access file', async () => {
  const [bundle = '', access = ''] = ['bundle.pem', 'access.txt'].map((name) => authority?.path(name));
  writeFileSync(bundle, [readFileSync(ca), ...rootCertificates].join('\n'));
  writeFileSync(access, 'server registrar\n');
  // No machine has this address (RFC 5737), so an endpoint that passes the check fails to bind.
  const options = { tlsFiles: { ...files, ca: bundle }, asap: '192.0.2.1:0', insecure: false };
  await expect(startRegistrar(options)).rejects.toThrow('includes public authorities');
  await expect(startRegistrar({ ...options, access })).rejects.toMatchObject({ code: 'listen-failed' });
});

test('turning client certificates off does not turn TLS on', async () => {
  vi.stubEnv('RSERPOOL_TLS_PSK_FILE', undefined);
  vi.stubEnv('RSERPOOL_TLS_CLIENT_CERTIFICATES', 'false');
  expect((await startRegistrar()).asapAddress).not.toContain('tls://');
  expect((await startCommand()).asap).not.toContain('tls://');
});
