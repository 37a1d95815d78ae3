import { expect, test } from 'vitest';
import { chainProblem } from './chain-episodes.ts';
import { emptyChain, extended } from './chain-service.ts';

const chainOf = (letters: string): string => letters.split('').reduce(extended, emptyChain);
const messages = [{ text: 'a' }, { text: 'b' }, { text: 'c' }];

test.each([
  [['a', 'ab', 'abc'], 1, undefined],
  [['ab', 'abc'], 2, undefined],
  [['ba', 'bac'], 2, 'a wrong state after 2 messages'],
  [['ab', 'abb', 'abbc'], 2, 'a wrong state after 3 messages'],
  [['a', 'abc'], 1, 'no reply to the batch that ends with message 2'],
  [['ab'], 2, 'no reply to the last 1 messages'],
  [['ab', 'abc', 'abc'], 2, '1 replies too many'],
])('the states %j in batches of %d have the problem: %s', (states, batchSize, problem) => {
  expect(chainProblem({ messages, replies: states.map(chainOf) }, batchSize)).toBe(problem);
});

test("a request's reply must not include a withdrawn request", () => {
  const transcript = { messages: [{ text: 'b', reply: chainOf('ab') }], replies: [] };
  expect(chainProblem(transcript, 1)).toBe('a wrong state after 1 messages');
});
