import { X509Certificate } from 'node:crypto';
import { connect } from 'node:net';
import { PoolElement, PoolUser, Registrar } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test, vi } from 'vitest';
import { TestKeys } from './test-keys.ts';

const probes = '127.0.0.1:0';

async function newKeys(days = 365): Promise<TestKeys> {
  const keys = new TestKeys();
  onTestFinished(() => keys.remove());
  await keys.update(undefined, { days });
  return keys;
}

async function startRegistrar(keys: TestKeys, log: Log, peers: string[] = []): Promise<Registrar> {
  const addresses = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0', probes };
  const registrar = await Registrar.start({ ...addresses, credential: keys.path('registrar'), peers, log });
  onTestFinished(() => registrar.stop());
  return registrar;
}

function lookUp(credential: string, registrar: Registrar): void {
  const user = new PoolUser({ credential, registrars: [registrar.asapAddress], log: vi.fn() });
  onTestFinished(() => user.close());
  user.resolve('rows').catch(() => undefined);
}

async function startServer(keys: TestKeys, registrars: readonly Registrar[]): Promise<PoolElement> {
  const server = await PoolElement.register({
    credential: keys.path('server'),
    registrars: registrars.map(({ asapAddress }) => asapAddress),
    pool: 'rows',
    commits: false,
    serve: vi.fn(),
    log: vi.fn(),
    probes,
  });
  onTestFinished(() => server.abort());
  return server;
}

/** The samples of one metric that are not 0, by their first labels. */
async function samplesOf(
  { probesAddress = '' }: Registrar | PoolElement,
  name: string,
): Promise<Record<string, number>> {
  const text = await (await fetch(`http://${probesAddress}/metrics`)).text();
  const samples = text.matchAll(
    new RegExp(`^rserpool_\\w+?_${name}{(.*),(?:registrar|pool)=.* ([1-9].*)$`, 'gm'),
  );
  return Object.fromEntries([...samples].map(([, labels = '', value]) => [labels, Number(value)]));
}

test('a refused certificate is logged with its address, and counted', async () => {
  const [keys, foreign, log] = [await newKeys(), await newKeys(), vi.fn()];
  foreign.write('client/ca.crt', foreign.read('client/ca.crt') + keys.read('client/ca.crt'));
  const registrar = await startRegistrar(keys, log);
  lookUp(foreign.path('client'), registrar);
  await until(async () =>
    expect(Object.keys(await samplesOf(registrar, 'refused_handshakes_total'))).toEqual([
      'reason="untrusted"',
    ]),
  );
  expect(log).toHaveBeenCalledWith('warn', 'connection refused', {
    text: expect.stringContaining('not from a trusted authority') as unknown,
    address: '127.0.0.1',
    port: expect.any(Number) as unknown,
  });
});

test('a server counts a client without TLS, but not a probe that only connects', async () => {
  const keys = await newKeys();
  const server = await startServer(keys, [await startRegistrar(keys, vi.fn())]);
  const open = () =>
    connect(Number(new URL(server.address).port), '127.0.0.1')
      .on('error', vi.fn())
      .resume();
  await new Promise((resolve) => open().end().on('close', resolve));
  await new Promise((resolve) => open().end('GET / HTTP/1.1\r\n\r\n').on('close', resolve));
  await until(async () =>
    expect(await samplesOf(server, 'refused_handshakes_total')).toEqual({ 'reason="not-tls"': 1 }),
  );
});

test("a registrar reports when a client's certificate expires, also after a renewal without a restart", async () => {
  const keys = await newKeys(5);
  const registrar = await startRegistrar(keys, vi.fn());
  await startServer(keys, [registrar]);
  lookUp(keys.path('client'), registrar);
  const expirySeconds = (): number =>
    Date.parse(new X509Certificate(keys.read('client/tls.crt')).validTo) / 1_000;
  const isReported = async (): Promise<void> =>
    expect(await samplesOf(registrar, 'client_certificate_expiry_timestamp_seconds')).toEqual({
      'identity="client",address="127.0.0.1"': expirySeconds(),
    });
  await until(isReported);
  const beforeSeconds = expirySeconds();
  await keys.update(undefined, { renew: true });
  expect(expirySeconds()).toBeGreaterThan(beforeSeconds);
  await until(isReported);
});

test('a server that moves to another registrar over TLS is not reported as a duplicate of itself', async () => {
  const [keys, log, onEvent] = [await newKeys(), vi.fn(), vi.fn()];
  const first = await startRegistrar(keys, log);
  const registrars = [first, await startRegistrar(keys, log, [first.enrpAddress])];
  await until(() => registrars.every(({ engine }) => engine.peers().length === 1));
  const server = await startServer(keys, registrars);
  const { id } = server;
  await until(() => registrars.every(({ engine }) => engine.handlespace.elementCount === 1));
  const ownedBy = ({ engine }: Registrar): number => engine.handlespace.ownedCount(engine.id);
  const [other, home] = registrars.toSorted((one, two) => ownedBy(one) - ownedBy(two)) as [
    Registrar,
    Registrar,
  ];
  other.on('event', onEvent);
  await home.stop();
  await until(() => ownedBy(other) === 1 && server.state.phase === 'registered');
  expect(server.id).toBe(id);
  expect(await samplesOf(other, 'rejections_total')).toEqual({});
  expect(onEvent).not.toHaveBeenCalledWith(expect.objectContaining({ type: 'rejected' }));
  expect(log).not.toHaveBeenCalledWith('info', 'registration rejected', expect.anything());
});
