// The states of servers, with real sockets, and with the registrars and clients of the last release.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import * as current from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CallServer } from '../../rpc-engine/src/index.ts';
import { noOpenssl, TestAuthority } from '../../cli/test/test-certificates.ts';
import { NodeHost } from '../../pool/src/network/node-host.ts';
import { released } from '../../../test/releases/libraries.ts';
import { drainServers, resumeServers } from '../src/operations.ts';

type Library = typeof current;
const { PoolElement, silent: log } = current;
const waiting = { timeout: 60_000, interval: 20 };
const quickly = { log, timeoutMs: 60_000, retryDelayMs: 50, lossJitterMs: 10 };

async function startRegistrar(library: Library, options: current.RegistrarOptions = {}) {
  const places = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  const registrar = await library.Registrar.start({ ...places, log, ...options });
  onTestFinished(() => registrar.stop());
  await vi.waitFor(() => expect(registrar.state.ready).toBe(true), waiting);
  return registrar;
}

async function register(home: current.Registrar, options: Partial<current.PoolElementOptions>) {
  const element = await PoolElement.register({
    ...quickly,
    pool: 'web',
    registrars: [home.asapAddress],
    commits: false,
    serve: () => undefined,
    allowDrain: true,
    healthCheckIntervalMs: 20,
    ...options,
  });
  onTestFinished(() => element.abort());
  return element;
}

function untilSelected(library: Library, registrar: current.Registrar, expected: number[]): Promise<void> {
  const user = new library.PoolUser({ log, registrars: [registrar.asapAddress], items: 100 });
  const check = async (): Promise<void> =>
    expect((await user.resolve('web')).map(({ elementId }) => elementId).sort()).toEqual(expected);
  return vi.waitFor(check, waiting).finally(() => user.close());
}

function untilListed(registrar: current.Registrar, expected: string[]): Promise<void> {
  const lines = (): string[] => registrar.servers.map(({ state, reason }) => `${state}: ${reason}`);
  return vi.waitFor(() => expect(lines()).toEqual(expected), waiting);
}

test('the last release selects no sick or drained server, also after a takeover', async () => {
  const registrar = await startRegistrar(current);
  const peers = [registrar.enrpAddress];
  const old = await startRegistrar(released.pools, { peers });
  let isHealthy = true;
  const healthy = (): boolean => isHealthy;
  await register(registrar, { elementId: 1 });
  const sick = await register(registrar, { elementId: 2, healthy });
  await register(old, { elementId: 3, healthy });
  const drained = await register(registrar, { elementId: 4 });
  await untilSelected(released.pools, old, [1, 2, 3, 4]);
  isHealthy = false;
  await drainServers({ registrars: peers, server: 4, log });
  const late = await startRegistrar(released.pools, { peers });
  for (const asked of [registrar, old, late]) await untilSelected(released.pools, asked, [1]);
  await late.stop();
  const listed = (): number[] =>
    old.state.pools.flatMap(({ elements }) => elements.map(({ elementId }) => elementId));
  await vi.waitFor(() => expect(listed().sort()).toEqual([1, 4]), waiting);

  await registrar.stop();
  for (const element of [sick, drained])
    await vi.waitFor(
      () => expect(String(element.state.home?.port)).toBe(new URL(old.asapAddress).port),
      waiting,
    );
  await vi.waitFor(() => expect(sick.state.phase).toBe('drained'), waiting);
  await vi.waitFor(() => expect(drained.state.phase).toBe('registered'), waiting);
  await untilSelected(released.pools, old, [1]);
  isHealthy = true;
  await untilSelected(released.pools, old, [1, 2, 3]);
});

test('a server that is sick from its start is listed, with a reason of one short line, and a drain outlasts its recovery', async () => {
  const registrar = await startRegistrar(current);
  let problem: string | undefined = `no\n@state=serving\u001b ${'ä'.repeat(500)}`;
  const healthy = (): boolean => {
    if (problem !== undefined) throw new Error(problem);
    return true;
  };
  const joining = register(registrar, { healthy });
  await untilListed(registrar, [`sick: no @state=serving ${'ä'.repeat(91)}`]);
  expect(registrar.state.pools).toEqual([]);
  problem = 'no database';
  const order = { registrars: [registrar.enrpAddress], pool: 'web', log };
  await drainServers(order);
  await untilListed(registrar, ['drained: by an operator; no database']);
  problem = undefined;
  const element = await joining;
  await untilListed(registrar, ['drained: by an operator']);
  await resumeServers(order);
  expect(element.status).toEqual({ state: 'serving', reason: '' });
});

test('a server can start drained if somebody can resume it, and clients are told', async () => {
  const registrar = await startRegistrar(current);
  await expect(register(registrar, { startDrained: true, allowDrain: false })).rejects.toThrow('allowDrain');
  vi.stubEnv('RSERPOOL_START_DRAINED', 'true');
  onTestFinished(() => void vi.unstubAllEnvs());
  await register(registrar, { elementId: 1 });
  await untilListed(registrar, ['drained: started drained']);
  const user = new current.PoolUser({ log, registrars: [registrar.asapAddress] });
  onTestFinished(() => user.close());
  await expect(user.openSession('web', { commits: false, timeoutMs: 60_000 })).rejects.toMatchObject({
    code: 'unknown-pool',
    message: "[unknown-pool] pool 'web': unknown pool: its servers are out of service: 1 drained",
  });
  await resumeServers({ registrars: [registrar.enrpAddress], pool: 'web', log });
  await untilSelected(current, registrar, [1]);
});

test('an order that nobody waits for starts a drain without limit, and drains that are called off leave no listeners', async () => {
  const registrar = await startRegistrar(current);
  const element = await register(registrar, { drainTimeoutMs: Infinity });
  const user = new current.PoolUser({ log, registrars: [registrar.asapAddress] });
  onTestFinished(() => user.close());
  await user.openSession('web', { commits: false, timeoutMs: 60_000 });
  await vi.waitFor(() => expect(element.sessions.size).toBe(1), waiting);
  const [session] = element.sessions;
  const listeners: number[] = [];
  session?.on('drain', () => listeners.push(session.listenerCount('end')));
  const order = { registrars: [registrar.enrpAddress], pool: 'web', log };
  for (const drains of [1, 2]) {
    await expect(drainServers({ ...order, force: true, timeoutMs: 0 })).rejects.toThrow('no confirmation');
    await untilListed(registrar, ['drained: by an operator; its sessions are still leaving']);
    expect(listeners).toHaveLength(drains);
    await resumeServers(order);
  }
  expect(listeners[1]).toBe(listeners[0]);
});

test("every drain has the server's own limit, and a server that finishes a call is listed as leaving", async () => {
  const registrar = await startRegistrar(current);
  const common = { log, registrars: [registrar.asapAddress], timeoutMs: 60_000 };
  const calls: (() => void)[] = [];
  const handlers = { pay: () => new Promise<void>((resolve) => calls.push(resolve)) };
  const options = {
    ...common,
    methods: ['pay'],
    once: ['pay'],
    allowDrain: true,
    signals: false,
    drainTimeoutMs: 600_000,
  } as const;
  const server = await serve('web', handlers, options);
  const client = connect<typeof handlers>('web', { ...common, timeoutMs: 600_000 });
  onTestFinished(() => server.abort());
  const paid = client.pay();
  await vi.waitFor(() => expect(calls).toHaveLength(1), waiting);
  const timers = vi.spyOn(NodeHost.prototype, 'setTimer');
  onTestFinished(() => timers.mockRestore());
  const order = { registrars: [registrar.enrpAddress], pool: 'web', force: true, timeoutMs: 600_000, log };
  const operator = new AbortController();
  const draining = drainServers({ ...order, signal: operator.signal }).catch(() => undefined);
  await untilListed(registrar, ['drained: by an operator; its sessions are still leaving']);
  expect(timers.mock.calls.map(([delayMs]) => delayMs)).toContain(480_000);
  operator.abort();
  const leaving = server.drain();
  await untilListed(registrar, ['leaving: it shuts down']);
  calls[0]?.();
  await Promise.all([paid, leaving, draining]);
  await untilListed(registrar, []);
});

test('by default, serve drains for 10 seconds: calls get 8 of them, and streams 5', async () => {
  const registrar = await startRegistrar(current);
  const common = { log, registrars: [registrar.asapAddress], timeoutMs: 600_000 };
  const calls: (() => void)[] = [];
  const handlers = { pay: () => new Promise<void>((resolve) => calls.push(resolve)) };
  const server = await serve('web', handlers, { ...common, methods: ['pay'], once: ['pay'], signals: false });
  onTestFinished(() => server.abort());
  const client = connect<typeof handlers>('web', common);
  onTestFinished(() => client.close());
  const paid = client.pay();
  await vi.waitFor(() => expect(calls).toHaveLength(1), waiting);
  const timers = vi.spyOn(NodeHost.prototype, 'setTimer');
  const leave = vi.spyOn(CallServer.prototype, 'leave');
  onTestFinished(() => void vi.restoreAllMocks());
  const leaving = server.drain();
  await vi.waitFor(() => expect(leave.mock.calls).toEqual([[5_000]]), waiting);
  expect(timers.mock.calls.map(([delayMs]) => delayMs)).toContain(8_000);
  calls[0]?.();
  await Promise.all([paid, leaving]);
});

test.skipIf(noOpenssl)('the state expired hides sick, and drained hides expired', async () => {
  const authority = new TestAuthority('authority');
  onTestFinished(() => authority.remove());
  const tlsFiles = { ...authority.certify('anybody', 'IP:127.0.0.1'), ca: authority.certificate };
  const registrar = await startRegistrar(current, { tlsFiles });
  let isHealthy = true;
  const element = await register(registrar, { tlsFiles, healthy: () => isHealthy });
  const untilState = (state: string): Promise<void> =>
    vi.waitFor(
      () => expect([element.status.state, registrar.servers[0]?.state]).toEqual([state, state]),
      waiting,
    );
  const expiresAtMs = registrar.servers[0]?.description?.certificateExpiresAtMs ?? 0;
  isHealthy = false;
  await untilState('sick');
  vi.useFakeTimers({ toFake: ['Date'], now: expiresAtMs + 1_000, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  await untilState('expired');
  await drainServers({ registrars: [registrar.enrpAddress], pool: 'web', tlsFiles, log });
  await untilState('drained');
});

test.skipIf(noOpenssl)(
  'a server is expired from the end of its certificate until it is renewed',
  async () => {
    const authority = new TestAuthority('authority');
    onTestFinished(() => authority.remove());
    const tlsFiles = { ...authority.certify('server', 'IP:127.0.0.1'), ca: authority.certificate };
    const registrar = await startRegistrar(current, {
      tlsFiles: { ...authority.certify('registrar', 'IP:127.0.0.1'), ca: tlsFiles.ca },
    });
    await register(registrar, { tlsFiles });
    const expiresAtMs = registrar.servers[0]?.description?.certificateExpiresAtMs ?? 0;
    expect(Math.round((expiresAtMs - Date.now()) / 86_400_000)).toBe(2);
    vi.useFakeTimers({ toFake: ['Date'], now: expiresAtMs + 1_000, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    await untilListed(registrar, [
      `expired: the certificate of this process expired at ${new Date(expiresAtMs).toISOString()}`,
    ]);
    const signing = ['-CA', tlsFiles.ca, '-CAkey', authority.path('authority.key'), '-days', '9'];
    writeFileSync(
      tlsFiles.certificate,
      execFileSync(
        'openssl',
        [
          'x509',
          '-req',
          '-in',
          authority.path('server.csr'),
          '-extfile',
          authority.path('server.ext'),
          ...signing,
        ],
        { stdio: 'pipe' },
      ),
    );
    await untilListed(registrar, ['serving: ']);
    expect(registrar.servers[0]?.description?.certificateExpiresAtMs).toBeGreaterThan(expiresAtMs);
  },
);

test.skipIf(noOpenssl)('a connected client still calls a pool whose servers have all expired', async () => {
  const authority = new TestAuthority('authority');
  onTestFinished(() => authority.remove());
  const tlsFiles = { ...authority.certify('anybody', 'IP:127.0.0.1'), ca: authority.certificate };
  const registrar = await startRegistrar(current, { tlsFiles });
  const common = { log, tlsFiles, registrars: [registrar.asapAddress], timeoutMs: 60_000 };
  const handlers = { ping: () => 'pong' };
  const server = await serve('web', handlers, { ...common, methods: ['ping'], signals: false });
  onTestFinished(() => server.abort());
  const client = connect<typeof handlers>('web', { ...common, staleCacheMs: 0 });
  onTestFinished(() => client.close());
  expect(await client.ping()).toBe('pong');
  const expiresAtMs = registrar.servers[0]?.description?.certificateExpiresAtMs ?? 0;
  vi.useFakeTimers({ toFake: ['Date'], now: expiresAtMs + 1_000, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  await vi.waitFor(() => expect(registrar.servers[0]?.state).toBe('expired'), waiting);
  for (let calls = 0; calls < 3; calls++) expect(await client.ping()).toBe('pong');
});
