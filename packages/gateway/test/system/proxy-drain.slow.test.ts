import { runCli } from '@rserpool/testkit/cli-process';
import { until } from '@rserpool/testkit/until';
import { PoolElement } from 'rserpool';
import { expect, onTestFinished, test, vi } from 'vitest';
import { poolOf } from '../pools.ts';

test('the balancer learns that a server was drained, and takes no sick or vanished one for that', async () => {
  const { client, pool, registrar } = await poolOf([]);
  const ids = [1, 2, 3];
  let isSick = false;
  const elements = await Promise.all(
    ids.map((elementId) =>
      PoolElement.register({
        ...client,
        ...{ pool: 'Web', service: `tcp:${elementId}`, elementId, allowDrain: true },
        ...{ healthy: () => elementId !== 2 || !isSick, healthCheckIntervalMs: 20 },
      }),
    ),
  );
  onTestFinished(async () => {
    await Promise.all(elements.map((element) => element.deregister(0)));
  });
  await until(() => expect(pool.balancer.servers).toHaveLength(3));
  const updates = vi.spyOn(pool.balancer, 'update');
  isSick = true;
  await elements[2]?.deregister();
  await until(() => expect(pool.balancer.servers).toHaveLength(1));
  expect(await runCli(['drain', registrar.enrpAddress, '--server', '1', '--force'])).toMatchObject({
    code: 0,
  });
  await until(() => expect(ids.filter((id) => updates.mock.lastCall?.[3]?.(id))).toEqual([1]));
});
