import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test("the build passes an application's tests with fake timers", () => {
  const vitest = join(import.meta.dirname, '../../../node_modules/vitest/vitest.mjs');
  const { status, stdout, stderr } = spawnSync(process.execPath, [vitest, 'run'], {
    cwd: join(import.meta.dirname, 'project'),
    encoding: 'utf8',
  });
  expect(status, stdout + stderr).toBe(0);
});
