import { expect, test } from 'vitest';
import { keptTrace, runConversation } from '../../src/index.ts';
import { parseText } from './parse-text.ts';

function run(...lines: string[]) {
  const conversation = parseText(['title Commits', 'registrar r1', ...lines].join('\n'), 'test.world');
  const result = runConversation(conversation);
  return { failures: result.failures, trace: keptTrace(conversation, result) };
}

test("a component can be named 'save', although that is a verb", () => {
  expect(run('element save: pool P', 'at 1 s: save is registered at r1').failures).toEqual([]);
});

test('without commits, notices are ASAP errors', () => {
  const { failures } = run(
    'element e1: pool P',
    'user u1: uses-notices',
    'at 1 s: open u1 to P',
    'within 1 s: u1 sent error to e1',
  );
  expect(failures).toEqual([]);
});

test('a drain moves a session with commits, and repeats no request', () => {
  const { failures } = run(
    'element e1: pool P, policy priority:2, commits, service-time 20 ms',
    'element e2: pool P, policy priority:1, commits',
    'user u1: commits',
    'at 1 s: open u1 to P',
    'never: e2 told request-repeated',
    'never: e2 told request-gap',
    'at 2 s: ask u1 10',
    'at 2100 ms: drain e1',
    'at 3 s: u1 uses e2',
    'at 3 s: u1 answered 10',
  );
  expect(failures).toEqual([]);
});

test('a token that was never saved opens no session, and the trace says so', () => {
  const { failures, trace } = run(
    'element e1: pool P, commits, resumable',
    'user u1: commits',
    'at 1 s: open u1 to P from t1',
    'at 2 s: u1 uses none',
  );
  expect(failures).toEqual([]);
  expect(trace).toContain("u1 opens no session: no token 't1' was saved");
});

test.each([
  ['resumable', /which 'resumable' needs/],
  ['commits, reject-probability 0.5', /'commits' does not work with/],
])('an element with the options %s is an error', (options, text) => {
  expect(() => run(`element e1: pool P, ${options}`, 'at 1 s: end')).toThrow(text);
});
