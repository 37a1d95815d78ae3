import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { newUser, startElement, startRegistrar } from './world.ts';

test('close outlasts closeTimeoutMs while a slow server makes progress', async () => {
  const timing = { closeTimeoutMs: 2_000 };
  const registrar = await startRegistrar();
  let stored = 0;
  let endReason: string | undefined;
  await startElement([registrar], {
    timing,
    async serve(session) {
      // Five seconds for less than half of its queue.
      for await (const message of session) if (++stored <= 50) await sleep(100, message);
      endReason = session.endReason;
    },
  });
  const session = await newUser([registrar], { timing }).openSession('TestPool', { commits: false });
  for (let count = 0; count < 2_000; count++) session.send(Buffer.alloc(1_000)).catch(() => undefined);
  expect((await session.close()).undelivered).toHaveLength(0);
  await until(() => endReason !== undefined);
  expect([stored, endReason]).toEqual([2_000, 'closed']);
});
