import { afterEach, expect, test, vi } from 'vitest';
import { Registrars } from '@rserpool/operations';
import { ErrorCode, RSerPoolError } from 'rserpool';
import { runHere } from './run-here.ts';

afterEach(() => void vi.unstubAllEnvs().restoreAllMocks());

/** The default address may have a registrar on a developer's machine. */
function dumpWithoutRegistrar(...operands: string[]): ReturnType<typeof runHere> {
  vi.spyOn(Registrars, 'at').mockRejectedValue(new RSerPoolError(ErrorCode.noRegistrar, 'no answer'));
  return runHere(['dump', ...operands]);
}

test('a command that fails at its default address says that it does not read RSERPOOL_REGISTRAR', async () => {
  const text = "'dump' does not read RSERPOOL_REGISTRAR";
  expect((await dumpWithoutRegistrar()).stderr).not.toContain(text);
  vi.stubEnv('RSERPOOL_REGISTRAR', '127.0.0.2');
  expect((await dumpWithoutRegistrar()).stderr).toContain(text);
  expect((await dumpWithoutRegistrar('127.0.0.2')).stderr).not.toContain(text);
});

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
