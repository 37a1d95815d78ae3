import { messageOf } from '@rserpool/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CallError, silent } from '../../src/index.ts';
import type { Call, Step } from '../../src/index.ts';
import { shownOf } from '../../src/relay/api-error.ts';
import { all, servedPool } from '../calls-world.ts';
import { errorOf, servedOrder, unavailable } from '../step-support.ts';

test.each([0, 1, 2, 3].flatMap((relays) => ['directly', 'as a cause'].map((how) => ({ how, relays }))))(
  "a step that gets 'perhaps-done' $how through $relays other pools is not retried",
  async ({ how, relays }) => {
    let sent = 0;
    async function send(count: number): Promise<void> {
      sent += count;
      if (sent === 1) await sms.replace('abort');
    }
    const sms = await servedPool({ send }, { once: ['send'] });
    let notify = (parent: Step): Promise<void> =>
      sms.pool.send(1, { parent }).catch((cause: unknown) => {
        throw how === 'as a cause' ? new Error('no SMS', { cause }) : cause;
      });
    for (let index = 0; index < relays; index++) {
      const inner = notify;
      const relay = await servedPool({ send: (_: number, call: Call) => call.step('relay', inner) });
      notify = (parent) => relay.pool.send(1, { parent });
    }
    const { order } = await servedOrder((call) =>
      call.step('notify', notify, { retries: 2, retryDelayMs: 1 }),
    );
    await expect(order.run()).rejects.toThrow('would run it again');
    expect(sent).toBe(1);
  },
);

test.each<[RegExp, (call: Call) => Promise<unknown>]>([
  [/cause is resolved.*repeat it to resume it/, (call) => call.step('a', unavailable)],
  [/handler is fixed.*did you mean 'retries'/, (call) => call.step('a', () => 1, { retry: 3 } as never)],
  [/must return an iterable/, (call) => all(call.stream('a', () => 5 as never))],
])('an unfinished call says %s', async (advice, body) => {
  const { order } = await servedOrder(body);
  await expect(order.run()).rejects.toThrow(advice);
});

test('an HTTP caller can tell a blocked call from the unfinished one', async () => {
  const { order } = await servedOrder((call) => call.step('a', unavailable));
  expect(shownOf(await errorOf(order.run(1)), silent).message).toContain('repeat it to resume it');
  expect(shownOf(await errorOf(order.run(2)), silent).message).toContain('this call is blocked');
});

test('a thrown object shows only its message', () => {
  expect([{ status: 4, message: 'm' }, { secret: 's' }, null].map(messageOf)).toEqual([
    'm',
    '[Object]',
    'null',
  ]);
});

test('a code that is not a string causes a warning', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  expect(new CallError(404 as never, 'm').code).toBe(404);
  expect(String(warn.mock.calls[0]?.[0])).toContain('must be a string');
});

test('an unfinished call says how to resume it', async () => {
  const { order } = await servedOrder((call) => call.step('ship', unavailable));
  await expect(order.run()).rejects.toThrow('once the cause is resolved, repeat it to resume it');
});
