import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, test } from 'vitest';
import { fillCommand } from '../src/engine/command-template.ts';
import type { FillOptions } from '../src/engine/command-template.ts';
import { templateChecks } from '../src/engine/template-checks.ts';
import { exposedPlaces, hostileValues, protectedPlaces } from './shell-places.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-places-'));
afterAll(() => rmSync(folder, { recursive: true }));

function isAccepted(command: string, values: readonly string[], options: FillOptions = {}): boolean {
  const check = templateChecks({ command, inputs: [], returns: [], ...options }, [], () => undefined);
  try {
    check({ seq: 1, values, names: [] });
    return true;
  } catch (thrown) {
    expect(String(thrown)).toContain('the shell would take a value for code');
    return false;
  }
}

/** Asks bash, without the check. */
function becomesCode(command: string, values: readonly string[], options: FillOptions = {}): boolean {
  const marker = join(folder, 'ran');
  rmSync(marker, { force: true });
  const filled = fillCommand(command, { seq: 1, values, names: [] }, options);
  spawnSync('bash', ['--norc', '-c', filled], { cwd: folder, timeout: 60_000 });
  return existsSync(marker);
}

describe.skipIf(lacks(missingProgram('bash')))('values in bash', () => {
  test.each(protectedPlaces)('%j takes every value', (command) => {
    expect(hostileValues.filter((value) => !isAccepted(command, [value]))).toEqual([]);
    expect(hostileValues.filter((value) => becomesCode(command, [value]))).toEqual([]);
  });

  test.each(exposedPlaces)('%j takes only harmless values', (command, harmless) => {
    const accepted = hostileValues.filter((value) => isAccepted(command, [value]));
    expect(accepted.filter((value) => becomesCode(command, [value]))).toEqual([]);
    expect(hostileValues.some((value) => becomesCode(command, [value]))).toBe(true);
    expect(harmless.filter((value) => !isAccepted(command, [value]))).toEqual([]);
  });

  test.each([
    ["echo '{1}' {2}", ['a\\', ';touch ran;#']],
    ["echo '{1}' {2}", ['a #', '\ntouch ran\n#']],
    ["cat <<'END'\n{1}\n{2} ran\nEND", ['END', 'touch']],
    ["sh -c 'echo {1}'", ['a\\;touch\\ ran']],
  ])('%j rejects %j', (command, values) => {
    expect(becomesCode(command, values)).toBe(true);
    expect(isAccepted(command, values)).toBe(false);
  });

  test('words that are repeated for each value are checked as bash gets them', () => {
    const [command, values] = ['echo {}" "', ['a', '$(touch ran)', 'b']];
    expect(isAccepted(command, values)).toBe(true);
    expect(becomesCode(command, values, { repeatsWords: true })).toBe(true);
    expect(isAccepted(command, values, { repeatsWords: true })).toBe(false);
  });
});
