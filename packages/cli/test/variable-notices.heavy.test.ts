import { afterEach, expect, test, vi } from 'vitest';
import { Registrars } from '@rserpool/operations';
import { ErrorCode, RSerPoolError } from 'rserpool';
import { runHere } from './run-here.ts';

afterEach(() => void vi.unstubAllEnvs().restoreAllMocks());

/** The default address may have a registrar on a developer's machine. */
function dumpWithoutRegistrar(): ReturnType<typeof runHere> {
  vi.spyOn(Registrars, 'at').mockRejectedValue(new RSerPoolError(ErrorCode.noRegistrar, 'no answer'));
  return runHere(['dump']);
}

test('a command warns about a misspelt variable of its own', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  vi.stubEnv('RSERPOOL_LOGLEVEL', 'debug');
  await dumpWithoutRegistrar();
  expect(warn.mock.calls.map(([text]) => String(text))).toEqual([
    expect.stringContaining('Did you mean RSERPOOL_LOG_LEVEL?'),
  ]);
});

test("another command's variable is no misspelling, even if it looks like one", async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  vi.stubEnv('RSERPOOL_TTY', 'true'); // of `run`; `dns` has RSERPOOL_TTL
  vi.stubEnv('RSERPOOL_TTK', '1');
  await runHere(['dns', 'Pool', '--listen', '127.0.0.1:no-port']); // fails after the check of variables
  expect(warn.mock.calls.map(([text]) => String(text))).toEqual([
    expect.stringContaining('RSERPOOL_TTK is ignored. Did you mean RSERPOOL_TTL?'),
  ]);
});
