// Worlds with races that are too rare for the gate's seeds.
import { expect, test } from 'vitest';
import { runStepWorld } from './step-world/run-step-world.ts';

test('a reader who leaves learns of a timeout that has crossed the start of the journal', async () => {
  const trace: string[] = [];
  await runStepWorld(500_016_783, 1, (line) => trace.push(line));
  expect(trace.filter((line) => line.includes('job 3:')).join('\n')).toMatch(
    /reads 1\n.*holds owner.*\n.*leaves after 1 items\n.*timeout/,
  );
});
