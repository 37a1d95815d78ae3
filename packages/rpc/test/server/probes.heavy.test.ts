import { createServer } from 'node:net';
import { once } from 'node:events';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { PoolElement } from '@rserpool/pool';
import { connect, Registrar, serve, silent } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { echo, startElement, startRegistrar } from '../../../pool/test/world.ts';

const anyPort = '127.0.0.1:0';
const element = { serve: echo(''), log: silent, transport: 'tcp' } as const;

afterEach(() => vi.unstubAllEnvs());

/** The status and the text of an answer. */
async function get(address: string | undefined, path: string): Promise<string> {
  const response = await fetch(`http://${address ?? ''}${path}`).catch(() => undefined);
  return response === undefined ? 'closed' : `${response.status} ${(await response.text()).trim()}`;
}

async function freeAddress(): Promise<string> {
  return `127.0.0.1:${String(await freePorts(1))}`;
}

test('a server is ready from its first registration until it leaves, with or without a registrar', async () => {
  const [asap = '', probes = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const options = {
    probes,
    registrars: [`tcp://${asap}`],
    retryDelayMs: 20,
    maxRetryDelayMs: 50,
    log: silent,
  };
  const [begun, end] = [deferred(), deferred()];
  const handlers = { work: () => (begun.resolve(), end.promise) };
  const starting = serve('orders', handlers, { ...options, methods: ['work'] });
  await until(async () => expect(await get(probes, '/readyz')).toBe('503 joining'));
  expect(await get(probes, '/healthz')).toBe('200 ok');

  const registrar = await startRegistrar({ asap: `tcp://${asap}`, timers: {} });
  const server = await starting;
  expect(await get(probes, '/readyz')).toBe('200 serving');

  const orders = connect<typeof handlers>('orders', { registrars: options.registrars, timeoutMs: 60_000 });
  onTestFinished(() => orders.close());
  const call = orders.work();
  await begun.promise;
  await registrar.stop();
  await until(() => expect(server.state.home).toBeUndefined());
  expect(await get(probes, '/readyz')).toBe('200 serving');
  expect(await get(probes, '/metrics')).toMatch(/registrar_connected{.*} 0/);

  const leaving = server.drain(60_000); // it waits for the call
  expect(await get(probes, '/readyz')).toBe('503 leaving');
  await startRegistrar({ asap: `tcp://${asap}`, timers: {} });
  end.resolve();
  await Promise.all([call, leaving]);
  expect(await get(probes, '/healthz')).toBe('closed');
});

test('a server that is sick from its start is not ready, and one that falls sick stays ready', async () => {
  const registrar = await startRegistrar({ timers: {}, probes: anyPort });
  const probes = await freeAddress();
  let isHealthy = false;
  const healthy = vi.fn(() => isHealthy);
  const starting = startElement([registrar], { ...element, probes, healthy, healthCheckIntervalMs: 10 });
  await until(() => expect(healthy.mock.calls.length).toBeGreaterThan(2));
  expect(await get(probes, '/readyz')).toBe('503 sick');
  isHealthy = true;
  const server = await starting;
  isHealthy = false;
  await once(server, 'health');
  expect(await get(probes, '/readyz')).toBe('200 sick');
  expect((await get(probes, '/metrics')).match(/^rserpool_server_state{.*} 1$/gm)).toEqual([
    expect.stringContaining('state="sick"'),
  ]);
  const counted = () => get(registrar.probesAddress, '/metrics');
  await until(async () => expect(await counted()).toMatch(/pool_servers{pool="TestPool",state="sick".*} 1/));
  expect(await counted()).not.toMatch(/pool_elements{.*} 1/); // a sum still counts only servers that work
  expect(await counted()).toMatch(/pool_elements{pool="TestPool",state="serving".*} 0/);
});

test('a server whose check only times out stays ready, answers calls, and is counted as slow', async () => {
  const registrar = await startRegistrar({ timers: {}, probes: anyPort });
  const registrars = [registrar.asapAddress];
  let answer = Promise.resolve(true);
  const handlers = { ping: () => 'pong' };
  const checks = { healthy: () => answer, healthCheckIntervalMs: 5, healthCheckTimeoutMs: 20 };
  const server = await serve('orders', handlers, {
    ...checks,
    methods: ['ping'],
    registrars,
    probes: anyPort,
    log: silent,
  });
  onTestFinished(() => server.abort());
  answer = deferred<boolean>().promise;
  const counted = () => get(registrar.probesAddress, '/metrics');
  await until(async () => expect(await counted()).toMatch(/pool_servers{pool="orders",state="slow".*} 1/));
  expect(await counted()).toMatch(/pool_elements{pool="orders",state="serving".*} 1/); // no alert for a vanished pool
  expect(await get(server.probesAddress, '/readyz')).toBe('200 slow');
  const orders = connect<typeof handlers>('orders', { registrars, timeoutMs: 60_000 });
  onTestFinished(() => orders.close());
  expect(await orders.ping()).toBe('pong');
});

test('a server that starts drained is ready, since it has joined', async () => {
  const options = { ...element, probes: anyPort, allowDrain: true, startDrained: true };
  const server = await startElement([await startRegistrar({ timers: {} })], options);
  expect(await get(server.probesAddress, '/readyz')).toBe('200 drained');
});

test('a registrar and two servers share the variable, and the last one closes the port', async () => {
  const probes = await freeAddress();
  vi.stubEnv('RSERPOOL_PROBES', probes);
  const registrar = await startRegistrar({ timers: {} });
  const servers = await Promise.all(
    ['a', 'b'].map((pool) => startElement([registrar], { ...element, pool })),
  );
  await until(async () => expect(await get(probes, '/readyz')).toBe('200 serving\nserving\nserving'));
  expect(await get(probes, '/state')).toMatch(/^200 .*"poolHandle":"a".*"poolHandle":"b"/);
  const metrics = await get(probes, '/metrics');
  expect(metrics.match(/^# TYPE rserpool_server_ready/gm)).toHaveLength(1);
  expect(metrics.match(/^rserpool_(server|registrar)_ready{.*} 1$/gm)).toHaveLength(3);

  await servers[0]?.deregister();
  await registrar.stop();
  expect(await get(probes, '/state')).toMatch(/^404 /);
  expect(await get(probes, '/readyz')).toBe('200 serving');
  await servers[1]?.deregister(0);
  expect(await get(probes, '/readyz')).toBe('closed');
});

test('a copy of the library, as a reload makes one, shares the address', async () => {
  const probes = await freeAddress();
  await startRegistrar({ probes });
  vi.resetModules();
  const copy = await import('../../../pool/src/http/probe-endpoint.ts');
  const { MetricRegistry } = await import('../../../pool/src/http/metric-registry.ts');
  const registry = new MetricRegistry('copy_');
  registry.add('gauge', 'answer', 'From the copy', () => 42);
  const endpoint = await copy.openProbes({ probes }, silent, () => ({
    readiness: () => ({ isReady: true, text: 'serving' }),
    registry,
  }));
  onTestFinished(() => endpoint?.close());
  expect(await get(probes, '/metrics')).toMatch(/rserpool_registrar_ready.*copy_answer 42/s);
});

test('a port in use is an error for the option, and a warning for the variable', async () => {
  const [port] = await freePorts(1);
  const holder = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void holder.close());
  await once(holder, 'listening');
  const probes = `127.0.0.1:${String(port)}`;
  await expect(startRegistrar({ probes })).rejects.toMatchObject({
    code: 'listen-failed',
    message: expect.stringContaining(`probes: cannot listen on ${probes}`) as unknown,
  });

  vi.stubEnv('RSERPOOL_PROBES', probes);
  const log = vi.fn();
  const server = await startElement([await startRegistrar({ timers: {}, log })], { ...element, log });
  expect(server.probesAddress).toBeUndefined();
  expect(log.mock.calls.filter(([, event]) => event === 'no probes')).toHaveLength(2);
});

test('a server that cannot start closes its port', async () => {
  const probes = await freeAddress();
  const options = {
    ...element,
    commits: false,
    pool: 'a',
    probes,
    registrars: [await freeAddress()],
    timeoutMs: 1,
  };
  await expect(PoolElement.register(options)).rejects.toMatchObject({ code: 'no-registrar' });
  expect(await get(probes, '/healthz')).toBe('closed');
});

test.each([{ probes: false }, { environment: false }] as const)(
  '%j ignores the variable',
  async (options) => {
    vi.stubEnv('RSERPOOL_PROBES', anyPort);
    expect((await startRegistrar(options)).probesAddress).toBeUndefined();
  },
);

test.each([':0', '[::]:0'])('%s serves all addresses', async (probes) => {
  const { probesAddress = '' } = await startRegistrar({ probes });
  expect(probesAddress).toMatch(/^(\[::]|0\.0\.0\.0):\d+$/); // the latter on a machine without IPv6
  expect(await get(probesAddress.replace(/.*:/, '127.0.0.1:'), '/healthz')).toBe('200 ok');
});

test.each([9090, true, '', '9090', ':', ':70000', 'http://localhost:9090', 'a,b:9090', '::1:9090'])(
  'the address %j is refused',
  async (probes) => {
    await expect(Registrar.start({ asap: anyPort, enrp: anyPort, probes: probes as string })).rejects.toThrow(
      '] probes: expected ',
    );
  },
);

test('variables fix the ports of a server, unless its options name addresses', async () => {
  const registrar = await startRegistrar({ timers: {} });
  const ports = await freePorts(2);
  vi.stubEnv('RSERPOOL_LISTEN_PORT', String(ports[0]));
  vi.stubEnv('RSERPOOL_ASAP_LISTEN_PORT', String(ports[1]));
  await startElement([registrar], { serve: echo('') });
  const [listed] = registrar.state.pools.flatMap(({ elements }) => elements);
  expect(listed).toMatchObject({ userTransport: { port: ports[0] }, asapTransport: { port: ports[1] } });

  await expect(startElement([registrar], { serve: echo('') })).rejects.toMatchObject({
    code: 'listen-failed',
  });
  await startElement([registrar], { serve: echo(''), listen: anyPort, asapListen: anyPort });
  vi.stubEnv('RSERPOOL_LISTEN_PORT', 'tcp://10.0.0.1:80');
  await expect(startElement([registrar], element)).rejects.toThrow('RSERPOOL_LISTEN_PORT: expected a port');
});
