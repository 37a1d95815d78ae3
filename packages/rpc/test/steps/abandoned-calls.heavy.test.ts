import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test, vi } from 'vitest';
import { consoleLog } from '../../../pool/src/log.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import type { Call } from '../../src/index.ts';
import { recordingLog } from '../calls-world.ts';
import { errorOf, servedOrder } from '../step-support.ts';
import { appOf } from '../web-app.ts';

describe.each([1, 3, Infinity])('with %d instances', (instances) => {
  test('a closed tab and its return are logged once each, and an ordinary call is not', async () => {
    const { log, logged } = recordingLog();
    const charge = vi.fn<(step: { key: string }) => unknown>();
    class Cart {
      async checkOut(_: undefined, call: Call): Promise<void> {
        await call.step('quote', () => 1);
        await call.step('charge', charge);
        await call.step('ship', () => 1);
      }
    }
    const { open, storage } = appOf<typeof Cart>(instances, { log, methods: ['checkOut'] }, Cart);
    const tab = open();
    await tab.session({ storage }).checkOut();
    charge.mockImplementationOnce(() =>
      tab.close().then(() => until(() => logged('call unfinished').length > 0)),
    );
    expect((await errorOf(tab.session({ storage }).checkOut())).unfinished).toBe(true);
    await until(() => logged('call unfinished').length > 0);
    await open().session({ storage }).checkOut();
    if (instances === Infinity) await until(() => logged('call moved').length >= 4);

    const [entry, ...others] = logged('call unfinished');
    expect([entry, others]).toMatchObject([
      { level: 'warn', method: 'checkOut', steps: 'quote, charge' },
      [],
    ]);
    expect(entry?.['stepKeys']).toContain(charge.mock.lastCall?.[0].key);
    expect(logged('call recovered')).toMatchObject([{ key: entry?.['key'], outcome: 'returned' }]);
  });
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
