import pLimit from 'p-limit';
import { expect, test } from 'vitest';
import { errorOf, unavailable } from '../step-support.ts';
import { servedOrder } from './deprecated-world.ts';

const timeoutMs = 3_000;
const client = { timeoutMs, silenceTimeoutMs: 60_000 };
const patient = { timeoutMs: 60_000 };

test('without unwind, a timeout at a leaked limiter names the option', async () => {
  const limit = pLimit(1);
  const { pool } = await servedOrder((call) => limit(() => call.step('ship', unavailable)), {}, client);
  await errorOf(pool.session().run(1, patient));
  await expect(pool.session().run()).rejects.toThrow("'unwind: true'");
});
