import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test, vi } from 'vitest';
import { consoleLog } from '../../../../../pool/src/log.ts';
import { deferred } from '../../../../../pool/src/waiting.ts';
import { errorOf, servedOrder } from '../../../step-support.ts';
import { appOf } from '../../../web-app.ts';
import { type CartClass, testClosedTab } from './closed-tab.ts';

describe.each([1, 3, Infinity])('with %d instances', (instances) => {
  testClosedTab(instances, (options, service) => appOf<CartClass>(instances, options, service));
});

test('a drain waits for a step whose caller has gone', async () => {
  const [started, answered] = [deferred(), deferred()];
  const { pool, order, replace, logged } = await servedOrder(
    (call) => call.step('charge', () => (started.resolve(), answered.promise)),
    { drainTimeoutMs: 100_000 },
  );
  await Promise.all([errorOf(order.run()), started.promise.then(() => pool.close())]);
  await until(() => logged('call unfinished').length > 0);
  const drained = replace('drain').then(() => 'drained');
  expect(await Promise.race([drained, sleep(300, 'waiting')])).toBe('waiting');
  answered.resolve();
  await drained;
});

test('the console prints every unfinished call', () => {
  using warn = vi.spyOn(console, 'warn').mockReturnValue();
  for (let key = 0; key < 20; key++) consoleLog('warn', 'call unfinished', { text: 'the same', key });
  expect(warn).toHaveBeenCalledTimes(20);
});
