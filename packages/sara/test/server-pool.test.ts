import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { PoolElement, Registrar, silent } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { ServerPool } from '../src/availability/server-pool.ts';

test.each(['pool', 'shell'] as const)(
  'servers that a restarted registrar lacks are the last choice until they fail (selection %s)',
  async (selection) => {
    const start = async (asap: string): Promise<Registrar> => {
      const registrar = await Registrar.start({ asap, enrp: '127.0.0.1:0', transport: 'tcp', log: silent });
      onTestFinished(() => registrar.stop());
      return registrar;
    };
    const first = await start(`127.0.0.1:${String(await freePorts(1))}`);
    const user = { registrars: [first.asapAddress], retryDelayMs: 20, log: silent };
    const register = async (elementId: number): Promise<PoolElement> => {
      const element = await PoolElement.register({
        ...user,
        deregistrationTimeoutMs: 1,
        pool: 'Sip',
        elementId,
        service: `udp:${elementId}`,
      });
      onTestFinished(() => element.abort());
      return element;
    };
    const early = await register(1);
    const pool = new ServerPool({ pool: 'Sip', user, selection });
    onTestFinished(() => pool.close());
    const becomes = (ids: number[]): Promise<void> =>
      until(async () => {
        await pool.refresh();
        expect((await pool.select()).map(({ elementId }) => elementId)).toEqual(ids);
      });
    await becomes([1]);

    await first.stop();
    await early.abort();
    await start(first.asapAddress);
    await register(2);
    await becomes([2, 1]);
    pool.reportFailure(1);
    await becomes([2]);
  },
);

test.each(['pool', 'shell'] as const)(
  'known servers are used while the registrar is down (selection %s)',
  async (selection) => {
    const [port = 0] = await freePorts(1);
    const places = { asap: `127.0.0.1:${port}`, enrp: '127.0.0.1:0' };
    const registrar = await Registrar.start({ ...places, transport: 'tcp', log: silent });
    onTestFinished(() => registrar.stop());
    const user = { registrars: [registrar.asapAddress], log: silent };
    const element = await PoolElement.register({
      ...user,
      deregistrationTimeoutMs: 1,
      pool: 'Sip',
      elementId: 1,
      service: 'udp:5060',
    });
    onTestFinished(() => element.abort());
    const pool = new ServerPool({ pool: 'Sip', user: { ...user, staleCacheMs: 0 }, selection });
    onTestFinished(() => pool.close());
    await until(() => pool.refresh());

    await registrar.stop();
    await pool.refresh();
    expect(await pool.select()).toMatchObject([{ elementId: 1, host: '127.0.0.1', port: 5060 }]);
    expect(pool.servers).toMatchObject([{ elementId: 1 }]);
  },
);

test('another registrar is asked once all servers of the first one fail their probes', async () => {
  const start = async (asap: string, elementId: number): Promise<void> => {
    const registrar = await Registrar.start({ asap, enrp: '127.0.0.1:0', transport: 'tcp', log: silent });
    onTestFinished(() => registrar.stop());
    const options = { registrars: [registrar.asapAddress], deregistrationTimeoutMs: 1, log: silent };
    const element = await PoolElement.register({
      ...options,
      pool: 'Sip',
      elementId,
      service: `udp:${elementId}`,
    });
    onTestFinished(() => element.abort());
  };
  const [home = '', other = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  await start(home, 1);
  const pool = new ServerPool({
    pool: 'Sip',
    user: { registrars: [home, other], transport: 'tcp', log: silent },
  });
  onTestFinished(() => pool.close());
  const becomes = (ids: number[]): Promise<void> =>
    until(async () => {
      await pool.refresh();
      expect(pool.servers.map(({ elementId }) => elementId)).toEqual(ids);
    });
  await becomes([1]);
  await start(other, 2);
  pool.probed(new Set(), new Set([1]));
  await becomes([1, 2]);
  pool.probed(new Set([1]), new Set());
  await becomes([1]);
});

test('the servers that answer their probes share the calls evenly, also beside dead ones on their host', async () => {
  const network = { transport: 'tcp', log: silent } as const;
  const places = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
  const registrar = await Registrar.start({ ...network, ...places, checkAddresses: false });
  onTestFinished(() => registrar.stop());
  const user = { ...network, registrars: [registrar.asapAddress] };
  for (const elementId of [1, 2, 3, 4, 5]) {
    const service = `udp://127.0.0.${elementId === 5 ? 2 : 1}:${elementId}`;
    const policy = { name: 'round-robin' } as const;
    const element = await PoolElement.register({ ...user, pool: 'Sip', elementId, service, policy });
    onTestFinished(() => element.abort());
  }
  const pool = new ServerPool({ pool: 'Sip', user });
  onTestFinished(() => pool.close());
  await pool.refresh();
  pool.reportFailure(1);
  pool.reportFailure(2);
  await pool.refresh();
  pool.probed(new Set([4, 5]), new Set([3]));
  const chosen: (number | undefined)[] = [];
  for (let call = 0; call < 6; call++) chosen.push((await pool.select())[0]?.elementId);
  expect(chosen.sort()).toEqual([4, 4, 4, 5, 5, 5]);
});
