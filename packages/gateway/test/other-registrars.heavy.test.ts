import { once } from 'node:events';
import { createServer } from 'node:net';
import { until } from '@rserpool/testkit/until';
import { PoolElement, silent } from 'rserpool';
import type { Registrar } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { FollowedPool } from '../src/index.ts';
import { closedPort, listen, poolOf, startRegistrar } from './pools.ts';

async function register(registrar: Registrar, port: number): Promise<void> {
  const element = await PoolElement.register({
    registrars: [registrar.asapAddress],
    pool: 'Web',
    service: `tcp:${port}`,
    log: silent,
  });
  onTestFinished(() => element.deregister(0));
}

test.each([
  ['no server', () => Promise.resolve([])],
  ['only a server that cannot be reached', async () => [await closedPort()]],
])('a proxy whose registrar lists %s uses the server of another registrar', async (_name, portsAtHome) => {
  const [home, stopped] = [await startRegistrar(), await startRegistrar()];
  const otherAddress = stopped.asapAddress;
  await stopped.stop();
  for (const port of await portsAtHome()) await register(home, port);
  const pool = new FollowedPool('Web', { registrars: [home.asapAddress, otherAddress], log: silent });
  onTestFinished(() => pool.close());
  await pool.ready;

  const port = await listen(createServer());
  await register(await startRegistrar(otherAddress), port);
  await until(async () => {
    const { server, socket } = await pool.connect();
    socket.destroy();
    expect(server.port).toBe(port);
  });
});

test('a server that has deregistered gets no new connection, although an old one is open', async () => {
  const { pool, elements } = await poolOf([await listen(createServer())]);
  const { socket } = await pool.connect();
  await elements[0]?.deregister();
  await until(() => pool.balancer.members.length === 0);
  await expect(pool.connect()).rejects.toMatchObject({ code: 'no-element' });
  await once(socket.end().resume(), 'close');
});
