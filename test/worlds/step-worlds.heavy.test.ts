// Worlds with races that are too rare for the gate's seeds.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

/** A world replaces the global timers, so it needs a process of its own. */
async function traceOf(seed: number): Promise<string[]> {
  const program = fileURLToPath(new URL('calls.ts', import.meta.url));
  const args = ['--import=tsx', program, '--steps', `--seed=${seed}`, '--trace'];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return stdout.split('\n');
}

test('a reader who leaves learns of a timeout that has crossed the start of the journal', async () => {
  const trace = await traceOf(500_016_783);
  expect(trace.filter((line) => line.includes('job 3:')).join('\n')).toMatch(
    /reads 1\n.*holds owner.*\n.*leaves after 1 items\n.*timeout/,
  );
}, 120_000);
