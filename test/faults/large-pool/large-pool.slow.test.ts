// Every program that follows a pool uses all of 500 servers, whose IPv6 addresses and labels need several messages.
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { readStatus } from '@rserpool/sara';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { poolHandle } from '@rserpool/wire';
import type { Transport } from '@rserpool/wire';
import { PoolUser, Registrar, silent } from 'rserpool';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';

const size = 500;
const pool = 'large';

afterEach(async () => {
  await endAll();
  vi.unstubAllEnvs();
});

const addresses = ['::1'];

/** Enters the servers directly into a registrar, since 500 connections to it would cost more than the rest of the test. */
async function fillPool(startServer: (name: string) => Promise<Transport>): Promise<void> {
  vi.stubEnv('RSERPOOL_TRANSPORT', 'tcp');
  const registrar = await Registrar.start({ registrarId: 1, asap: '[::1]:0', enrp: '[::1]:0', log: silent });
  onTestFinished(() => registrar.stop());
  vi.stubEnv('RSERPOOL_REGISTRAR', registrar.asapAddress);
  for (let elementId = 1; elementId <= size; elementId++) {
    const host = `web-7d9f8b6c5d-${elementId}`;
    const labels = { host, 'topology.kubernetes.io/zone': 'eu-central-1a', environment: 'production' };
    registrar.engine.handlespace.register(poolHandle(pool), {
      elementId,
      homeRegistrarId: 1,
      registrationLifeMs: Infinity,
      userTransport: await startServer(host),
      policy: { name: 'round-robin' },
      description: { labels },
    });
  }
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '::1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function listen(command: string, ...args: string[]): Promise<string> {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  await new CliProcess([command, pool, '--listen', address, '--json', ...args]).line(address);
  return address;
}

test('the proxy, watch, Prometheus and DNS', async () => {
  await fillPool(async (name) => {
    const server = createServer((_request, response) => response.end(name));
    return { protocol: 'tcp', use: 'data', addresses, port: await portOf(server) };
  });

  await using user = new PoolUser({ withLabels: true });
  expect((await user.watch(pool).next()).value).toHaveLength(size);
  expect(await user.resolve(pool), 'an ordinary selection').toHaveLength(128);

  const proxy = await listen('proxy', '--mode', 'http');
  const used = new Set<string>();
  const request = async (): Promise<unknown> => used.add(await (await fetch(`http://${proxy}/`)).text());
  for (let count = 0; count < size; count += 10) await Promise.all(Array.from({ length: 10 }, request));
  expect(used.size).toBe(size);

  const targets = await (await fetch(`http://${await listen('gateway')}/v1/prometheus`)).json();
  expect(targets).toMatchObject(
    new Array(size).fill({ labels: { __meta_rserpool_label_environment: 'production' } }),
  );

  const resolver = new Resolver();
  resolver.setServers([await listen('dns')]);
  expect(await resolver.resolveSrv(`${pool}.pool`)).toHaveLength(size);
});

test('SARA', async () => {
  const called = new Set<string>();
  await fillPool(async (name) => {
    // This process gets 2,500 probes a second, so its servers parse nothing.
    const server = createSocket('udp6').on('message', (data, { address, port }) => {
      if (data.toString('latin1', 0, 6) === 'INVITE') called.add(name);
      else server.send('SIP/2.0 200 OK\r\n\r\n', port, address);
    });
    await once(server.bind(0, '::1'), 'listening');
    onTestFinished(() => void server.close());
    return { protocol: 'udp', addresses, port: server.address().port };
  });
  const [sipPort = 0, httpPort = 0] = await freePorts(2);
  const flags = ['--address', `[::1]:${sipPort}`, '--http', `127.0.0.1:${httpPort}`];
  flags.push('--suspect-after', '25s', '--retry-after', '30s'); // each call must stay at its first server
  const dispatcher = new CliProcess(['sara', 'dispatcher', '--pool', pool, '--admission', 'calls', ...flags]);
  await until(async () => {
    const status = await readStatus({ host: '127.0.0.1', port: httpPort });
    expect(status?.servers.length, dispatcher.stderr).toBe(size);
  });
  const phone = createSocket('udp6');
  await once(phone.bind(0, '::1'), 'listening');
  onTestFinished(() => void phone.close());
  const own = `[::1]:${phone.address().port}`;
  // A busy machine can drop datagrams.
  for (let call = 0; call < 4 * size && called.size < size; call++) {
    const lines = [
      `INVITE sip:service@[::1]:${sipPort} SIP/2.0`,
      `Via: SIP/2.0/UDP ${own};branch=z9hG4bK${call}`,
      `From: <sip:phone@${own}>;tag=phone`,
      'To: <sip:service@[::1]>',
      `Call-ID: ${call}`,
      'CSeq: 1 INVITE',
      `Contact: <sip:phone@${own}>`,
      'Max-Forwards: 70',
      'Content-Length: 0',
    ];
    phone.send(`${lines.join('\r\n')}\r\n\r\n`, sipPort, '::1');
    await sleep(20);
  }
  await until(() => expect(called.size, dispatcher.stderr).toBe(size));
});

test('run asks every worker for a slot', async () => {
  const asked = new Set<string>();
  await fillPool(async (name) => {
    const server = createServer().on('connection', (socket) => {
      asked.add(name);
      socket.destroy();
    });
    return { protocol: 'tcp', use: 'data-control', addresses, port: await portOf(server) };
  });
  const run = new CliProcess(['run', '--pool', pool, 'echo', ':::', 'job']);
  await until(() => expect(asked.size, run.stderr).toBe(size));
  expect(run.stderr).not.toContain('truncated');
});
