import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { messageOf } from '../src/index.ts';

const unreadable = Object.defineProperty(new Error(), 'message', {
  get() {
    throw new Error('getter');
  },
});

test.each([
  ['an error', new TypeError('no disk'), 'no disk'],
  ["an error of another context, such as Jest's", runInNewContext('new Error("no disk")'), 'no disk'],
  ['a string', 'no disk', 'no disk'],
  ['an object with a message', { message: 'no disk', password: 'secret' }, 'no disk'],
  ['another object', { password: 'secret' }, '[Object]'],
  ['an object without a prototype', Object.create(null), '[Object: null prototype] {}'],
  ['undefined', undefined, 'undefined'],
  ['an AggregateError without a message', new AggregateError([new Error('::1'), new Error('lo')]), '::1; lo'],
  ['an AggregateError with a message', new AggregateError([new Error('::1')], 'all failed'), 'all failed'],
  ['an error whose getter throws', unreadable, 'an exception whose message cannot be read'],
])('the text of %s', (_, thrown, text) => {
  expect(messageOf(thrown)).toBe(text);
});
