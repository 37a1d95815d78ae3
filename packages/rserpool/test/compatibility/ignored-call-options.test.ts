import { expect, onTestFinished, test, vi } from 'vitest';
import { servedPool } from './deprecated-world.ts';

test.each<[string, object, string]>([
  ['a bare signal', AbortSignal.abort(), "Pass '{ signal }'"],
  ['Headers as meta', { meta: new Headers({ token: 'a' }) }, 'Object.fromEntries'],
])('a call with %s succeeds, and warns that it is ignored', async (_, options, advice) => {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => emitWarning.mockRestore());
  const pool = (await servedPool({ echo: (value: number) => value })).newClient();
  expect(await pool.echo(1, options)).toBe(1);
  expect(emitWarning.mock.lastCall?.[0]).toContain(advice);
});
