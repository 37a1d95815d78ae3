import { createReadStream } from 'node:fs';
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { CallError } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';

const files: Record<'skip' | 'reject', (parts: AsyncIterable<Uint8Array>) => string> = {
  skip: () => 'known already',
  reject() {
    throw new CallError('full', 'no room');
  },
};

test('an unread file stays usable after a failed call, and is closed after one that succeeds', async () => {
  const { pool } = await servedPool(files);
  const file = createReadStream(new URL(import.meta.url));
  await expect(pool.reject(file)).rejects.toMatchObject({ code: 'full' });
  expect(file.destroyed).toBe(false);
  expect(await pool.skip(file)).toBe('known already');
  await until(() => file.destroyed);
});
