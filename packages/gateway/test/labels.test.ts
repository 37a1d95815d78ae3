import { expect, test } from 'vitest';
import { prometheusTargets } from '../src/api/discovery.ts';
import { Zone } from '../src/index.ts';
import { poolOf } from './pools.ts';

const zoneA = { 'my-zone': 'a' };

test.each([false, true])(
  'preferred servers take turns until they fail (withLabels: %s)',
  async (withLabels) => {
    const { pool } = await poolOf([1, 2, 3, 4], { preferLabels: zoneA, withLabels });
    const { balancer } = pool;
    const nextFour = () => Array.from({ length: 4 }, () => balancer.select()?.port);
    expect(nextFour()).toEqual([1, 3, 1, 3]);
    const { answers } = new Zone('pool', 1, [['web', pool]]).answer({
      name: 'web.pool',
      type: 'SRV',
      class: 'IN',
    });
    expect(answers).toMatchObject([0, 0, 1, 1].map((priority) => ({ data: { priority } })));
    for (const server of balancer.servers) if (server.port % 2 === 1) balancer.failed(server);
    expect(nextFour()).toEqual([2, 4, 2, 4]);
  },
);

test('Prometheus gets the required servers, with label names that it accepts', async () => {
  const { pool } = await poolOf([1, 2], { requireLabels: zoneA, withLabels: true });
  expect(prometheusTargets(pool)).toMatchObject([
    { targets: ['127.0.0.1:1'], labels: { __meta_rserpool_label_my_zone: 'a' } },
  ]);
});
