import { endAll } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, expect, test } from 'vitest';
import { startPool } from './sipp.ts';

afterAll(endAll);

test.skipIf(lacks(missingProgram('sipp')))('sipp calls sipp through a dispatcher', async () => {
  const pool = await startPool();
  await pool.dispatcher(1).event('active');
  const [code, text] = await pool.call('-r 100 -m 20 -l 1').result;
  expect(code, text).toBe(0);
  expect(text).toMatch(/Successful call.*\| +20 /);
});
