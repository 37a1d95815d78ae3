import { preSharedKeyTls, Registrar } from '@rserpool/pool';
import { expect, onTestFinished, test, vi } from 'vitest';
import { serveCalcApp, serveEcho } from '../src/index.ts';

const key = new Uint8Array(32).fill(1);
const tls = preSharedKeyTls({ identity: 'pool', key, keyOf: () => key });

test.each([
  { given: 'nothing', options: {}, variable: undefined, scheme: 'sctp' },
  { given: 'a transport', options: { transport: 'tcp' }, variable: undefined, scheme: 'tcp' },
  { given: 'the variable', options: {}, variable: 'tcp', scheme: 'tcp' },
  { given: 'TLS options', options: { tls }, variable: undefined, scheme: 'tls' },
] as const)("with $given, RSPLIB's services use $scheme", async ({ options, variable, scheme }) => {
  vi.stubEnv('RSERPOOL_TRANSPORT', variable);
  onTestFinished(() => void vi.unstubAllEnvs());
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...options });
  onTestFinished(() => registrar.stop());
  for (const serve of [serveEcho, serveCalcApp]) {
    const server = await serve({ registrars: [registrar.asapAddress], ...options });
    onTestFinished(() => server.abort());
    expect(new URL(server.address).protocol).toBe(`${scheme}:`);
  }
});
