// No test here opens a port beyond loopback; system/exposure.system.test.ts has those that do.
import { rootCertificates } from 'node:tls';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { testCertificate as cert, testKey as key } from '../../transport/test/support/test-certificate.ts';
import { preSharedKeyTls, silent } from '../src/index.ts';
import type { NetworkOptions, RegistrarOptions } from '../src/index.ts';
import { echo, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

afterEach(() => vi.unstubAllEnvs());

/** No machine has this address (RFC 5737), so an endpoint that passes the check fails to bind. */
const foreign = '192.0.2.1';
const secret = new Uint8Array(32).fill(7);
const psk = preSharedKeyTls({ identity: 'pool', key: secret, keyOf: () => secret });
const root = rootCertificates.at(-1) ?? '';
const plain = { environment: false, log: silent } as const;

function refusal(text: string): object {
  const message: unknown = expect.stringMatching(`refusing to .*${text}.*RSERPOOL_INSECURE=true, --insecure`);
  return { code: 'invalid-argument', message };
}

describe('without authentication', () => {
  test.each<[RegistrarOptions, string]>([
    [{ asap: '0.0.0.0:0' }, 'listen at 0.0.0.0,'],
    [{ asap: ['127.0.0.1:0', '[::]:0'] }, 'listen at \\[::],'],
    [{ asap: `sctp://127.0.0.1,${foreign}:0` }, `listen at 127.0.0.1,${foreign},`],
    [{ enrp: `${foreign}:9901` }, `listen at ${foreign}:9901,`],
    [{ announce: {} }, 'use multicast'],
    [{ announce: {}, asap: undefined, enrp: undefined }, 'listen at 0.0.0.0:3863,'],
  ])('a registrar with %j does not start', async (options, text) => {
    await expect(startRegistrar({ ...plain, ...options })).rejects.toMatchObject(refusal(text));
  });

  const serve = echo('x');
  const [here, there] = [{ registrars: ['127.0.0.1:1'] }, { registrars: [foreign] }];
  test.each<[ElementOptions, string]>([
    [{ ...here, serve, listen: '0.0.0.0:0' }, 'listen at 0.0.0.0,'],
    [{ ...there, serve }, 'listen at 0.0.0.0,'],
    [{ ...there, serve, listen: '127.0.0.1:0' }, 'listen for registrars at 0.0.0.0,'],
    [{ ...here, serve, asapListen: '0.0.0.0:0' }, 'listen for registrars'],
    [{ ...here, serve, asapListen: '0.0.0.0:0', asapIn: 'worker' }, 'listen for registrars'],
    [{ ...here, serve, asapListen: '0.0.0.0:0', healthy: () => false }, 'listen for registrars'],
    [{ ...here, serve, announce: {} }, 'use multicast'],
    [{ ...there, service: 'tcp:127.0.0.1:1' }, 'listen for registrars'],
  ])('a server with %j fails, although it would wait for a registrar', async (options, text) => {
    const starting = startElement([], { ...plain, ...options, timeoutMs: Infinity });
    await expect(starting).rejects.toMatchObject(refusal(text));
  });
});

describe('TLS', () => {
  test.each<[string, NetworkOptions, string]>([
    ['only a server certificate', { tls: { server: { cert, key } } }, 'require client certificates'],
    ['public authorities', { tls: { server: { cert, key, requestCert: true } } }, 'a CA of your own'],
    [
      'no request',
      { tls: { server: { cert, key, ca: cert, requestCert: false } } },
      'certificates are turned off',
    ],
    [
      'no rejection',
      { tls: { server: { cert, key, ca: cert, rejectUnauthorized: false } } },
      "'rejectUnauthorized: false' in 'tls.server' admits",
    ],
    [
      'a public root beside a private CA',
      { tls: { server: { cert, key, ca: [cert, root] } } },
      'includes public authorities',
    ],
    [
      'a public root in a file with other line ends',
      { tls: { server: { cert, key, ca: Buffer.from(`${cert}\n${root}\n`.replaceAll('\n', '\r\n')) } } },
      'includes public authorities',
    ],
    ['an optional key', { tls: { server: { ...psk.server, cert, key } } }, 'require client'],
    ['SCTP beside it', { tls: psk, transport: 'sctp-udp' }, 'TLS does not cover SCTP'],
  ])('with %s authenticates nobody', async (_, options, remedy) => {
    const starting = startRegistrar({ ...plain, ...options, asap: `${foreign}:0` });
    await expect(starting).rejects.toMatchObject(refusal(remedy));
  });

  test.each<[string, NetworkOptions]>([
    ['pre-shared keys', { tls: psk }],
    ['a private CA', { tls: { server: { cert, key, ca: cert } } }],
  ])('with %s needs no `insecure`', async (_, options) => {
    const starting = startRegistrar({ ...plain, ...options, asap: `${foreign}:0` });
    await expect(starting).rejects.toMatchObject({ code: 'listen-failed' });
  });
});

test.each<[string, NetworkOptions, string]>([
  ['', { insecure: true }, 'listen-failed'],
  ['true', {}, 'listen-failed'],
  ['false', { insecure: true }, 'listen-failed'],
  ['', {}, 'invalid-argument'],
  ['1', {}, 'invalid-argument'],
  ['true', { insecure: false }, 'invalid-argument'],
  ['true', { environment: false }, 'invalid-argument'],
])('RSERPOOL_INSECURE=%s and %j give %s', async (variable, options, code) => {
  vi.stubEnv('RSERPOOL_INSECURE', variable);
  vi.stubEnv('RSERPOOL_TLS_PSK_FILE', undefined);
  await expect(startRegistrar({ ...options, asap: `${foreign}:0` })).rejects.toMatchObject({ code });
});
