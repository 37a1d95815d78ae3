import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { History } from './blame.ts';
import { jobProblem } from './job-traffic.ts';
import type { JobFacts } from './job-traffic.ts';

const [index, input] = [Buffer.from('index'), Buffer.from('input')];
const sum = `${createHash('sha256').update('indexinput').digest('hex')}  -\n`;
const right = { job: 1, outcome: 'succeeded', text: 'succeeded', stdout: input.toString('base64'), atMs: 9 };
const lost = { ...right, outcome: 'lost', text: 'lost its machine', stdout: '' };
const results = { 'out/1.sum': sum, 'out/1.copy': 'input' };

function problemOf(ends: JobFacts['ends'], files: Record<string, string>, kind: 'cut' | 'reset' = 'cut') {
  const faults: History['faults'] = [
    { fromMs: 0, toMs: 5, fault: { on: 'line', kind, host: 2, atMs: 0, durationMs: 5 } },
  ];
  const read = (path: string) => (files[path] === undefined ? undefined : Buffer.from(files[path]));
  return jobProblem({ seq: 1, input, fedAtMs: 0, ends }, index, read, { faults });
}

test('a job has to end once, with the right output and files', () => {
  expect(problemOf([right], results)).toBeUndefined();
  expect(problemOf([], results)).toContain('0 times');
  expect(problemOf([right, right], results)).toContain('2 times');
  expect(problemOf([{ ...right, stdout: 'aW5w' }], results)).toContain('wrong output');
  expect(problemOf([right], { ...results, 'out/1.copy': 'inp' })).toContain('out/1.copy is wrong');
  expect(problemOf([right], { 'out/1.copy': 'input' })).toContain('out/1.sum is missing');
});

test('only a line that breaks every connection may make the run give a job up, which then leaves nothing', () => {
  expect(problemOf([lost], {})).toContain('expected: succeeded');
  expect(problemOf([lost], {}, 'reset')).toBeUndefined();
  expect(problemOf([lost], results, 'reset')).toContain('is wrong');
});
