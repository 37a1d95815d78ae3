import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { freePorts } from '@rserpool/testkit';
import { PoolElement, type Registrar, silent } from 'rserpool';
import { onTestFinished, vi } from 'vitest';
import { startRegistrar as startTestRegistrar } from '../../pool/test/world.ts';
import { FollowedPool, GatewayMetrics } from '../src/index.ts';
import type { FollowOptions, Listener } from '../src/index.ts';

export const host = '127.0.0.1';

/** Listens until the test ends. @returns the port */
export async function listen(server: Server, port = 0): Promise<number> {
  await once(server.listen(port, host), 'listening');
  server.on('connection', (socket) => socket.on('error', () => undefined));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** A port that refuses connections. It is the source of an open one, so no other test can get it. */
export async function closedPort(): Promise<number> {
  const socket = connect({ host, port: await listen(createServer()), localAddress: host });
  await once(socket, 'connect');
  onTestFinished(() => void socket.destroy());
  return socket.localPort ?? 0;
}

/** @param asap by default a port that stays free for a successor */
export async function startRegistrar(asap?: string): Promise<Registrar> {
  asap ??= `${host}:${String(await freePorts(1))}`;
  const timers = { subscriptionIntervalMs: 5 };
  return startTestRegistrar({ asap, transport: 'tcp', timers, log: silent });
}

export interface TestPool {
  readonly registrar: Registrar;
  readonly client: { readonly registrars: string[]; readonly log: typeof silent };
  readonly elements: PoolElement[];
  readonly pool: FollowedPool;
  readonly options: typeof fixedOptions & { readonly metrics: GatewayMetrics };
}

const fixedOptions = { listen: { host, port: 0 }, maxConnections: 100, timeoutMs: 20_000, log: silent };

/** The pool 'Web', whose servers take turns in the order of their ports here. Their zones alternate. */
export async function poolOf(
  ports: readonly number[],
  following: FollowOptions = {},
  protocol = 'tcp',
): Promise<TestPool> {
  const registrar = await startRegistrar();
  const client = { registrars: [registrar.asapAddress], log: silent };
  const elements: PoolElement[] = [];
  for (const [index, port] of ports.entries()) {
    const service = `${protocol}:${port}`;
    const labels = { 'my-zone': index % 2 === 0 ? 'a' : 'b' };
    elements.push(
      await PoolElement.register({ ...client, pool: 'Web', service, elementId: index + 1, labels }),
    );
  }
  const pool = new FollowedPool('Web', { ...client, ...following });
  onTestFinished(async () => {
    await Promise.all([pool.close(), ...elements.map((element) => element.deregister(0))]);
  });
  await pool.ready;
  return {
    registrar,
    client,
    elements,
    pool,
    options: { ...fixedOptions, metrics: new GatewayMetrics([pool]) },
  };
}

/** Closes it when the test ends. */
export async function portOf(starting: Listener | Promise<Listener>): Promise<number> {
  const listener = await starting;
  onTestFinished(() => listener.close(0));
  return Number(listener.address.split(':').at(-1));
}

export function open(port: number): Socket {
  const socket = connect({ host, port, allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** The balancer's clock stands still, so that a server stays avoided until the test lets time pass. */
export function stopClock(): (ms: number) => void {
  let nowMs = performance.now();
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => spy.mockRestore());
  return (ms) => (nowMs += ms);
}
