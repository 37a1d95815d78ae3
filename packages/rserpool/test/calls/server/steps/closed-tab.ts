import { until } from '@rserpool/testkit/until';
import type { Pool } from 'rserpool/rpc/browser';
import { expect, test, vi } from 'vitest';
import type { Call, Log } from '../../../../src/rpc/index.ts';
import { errorOf, recordingLog } from '../../../step-support.ts';
import type { WebApp } from '../../../web-app.ts';

export type CartClass = new () => { checkOut(): void };

/** Tests what an app with this many instances logs when a tab is closed during a step. */
export function testClosedTab(
  instances: number,
  newApp: (options: { log: Log; methods: string[] }, service: object) => WebApp<Pool<CartClass>>,
): void {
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
    const { open, storage } = newApp({ log, methods: ['checkOut'] }, Cart);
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
}
