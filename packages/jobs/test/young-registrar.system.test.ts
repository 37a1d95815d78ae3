import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { element, newPool, restartRegistrar, run, useJobPool } from './job-pool.ts';

const root = useJobPool();

test('jobs go on when the registrar returns without their machine', async () => {
  const pool = newPool();
  const neverRegistersAgain = { deregistrationTimeoutMs: 1, retryDelayMs: 3_600_000, lossJitterMs: 2e9 };
  await element(pool, { jobs: 1, ...neverRegistersAgain });
  const [begun, go] = [join(root, 'begun'), join(root, 'go')];
  const ran = run(pool, `touch ${begun}; until [ -e ${go} ]; do sleep 0.05; done; echo {}`, ['1', '2', '3']);
  await until(() => existsSync(begun));

  const young = await restartRegistrar();
  await until(() => young.state.statistics.resolutions > 0);
  writeFileSync(go, '');
  expect((await ran).stdout).toBe('1\n2\n3\n');
  expect(young.state.pools).toEqual([]);
});
