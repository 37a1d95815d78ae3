import { expect, test } from 'vitest';
import { RSerPoolError } from '../src/index.ts';
import { textWithoutCode } from '../src/rserpool-error.ts';

const copy = '../src/rserpool-error.ts?copy';
const { RSerPoolError: Copy } = (await import(copy)) as { RSerPoolError: typeof RSerPoolError };

test("two copies of the package know each other's RSerPoolError, and keep its code", () => {
  expect(Copy).not.toBe(RSerPoolError);
  const foreign = new Copy('no-registrar', 'nobody answers');
  expect(foreign instanceof RSerPoolError).toBe(true);
  expect(RSerPoolError.from(foreign)).toBe(foreign);
  expect(new RSerPoolError('timeout', 'too late') instanceof Copy).toBe(true);
});

test('the text of an error has no code, unless another copy has made it', () => {
  expect(textWithoutCode(new RSerPoolError('timeout', 'too late'))).toBe('too late');
  expect(textWithoutCode(new Copy('timeout', 'too late'))).toBe('[timeout] too late');
});

test('other values are no RSerPoolError, and a subclass knows only its own', () => {
  class Special extends RSerPoolError {}
  const others = [undefined, null, 'timeout', new Error('x'), { name: 'RSerPoolError', code: 'timeout' }];
  expect(others.filter((value) => value instanceof RSerPoolError)).toEqual([]);
  expect(new Special('timeout', 'x') instanceof Special).toBe(true);
  expect(new Special('timeout', 'x') instanceof Copy).toBe(true);
  expect(new RSerPoolError('timeout', 'x') instanceof Special).toBe(false);
});
