import { serve } from 'rserpool';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';

afterAll(endAll);

test('call prints results as lines of JSON, and errors as text', async () => {
  const registrar = await startRegistrar();
  const numbers = {
    add: ({ one, two }: { one: number; two: number }) => ({ sum: one + two }),
    async *count({ upTo }: { upTo: number }) {
      for (let number = 1; number <= upTo; number++) yield await Promise.resolve(number);
    },
  };
  const server = await serve('Numbers', numbers, { registrars: [registrar.asap] });
  onTestFinished(() => server.abort());
  const call = (...args: string[]) => runHere(['call', 'Numbers', ...args, '--registrar', registrar.asap]);
  expect(await call('add', '{"one":1,"two":2}')).toEqual({
    code: ExitCode.ok,
    stdout: '{"sum":3}',
    stderr: '',
  });
  expect(await call('count', '{"upTo":3}')).toMatchObject({ code: ExitCode.ok, stdout: '1\n2\n3' });
  expect(await call('substract', '{}')).toMatchObject({
    code: ExitCode.failure,
    stderr: expect.stringContaining("there is no method 'substract'") as unknown,
  });
  expect(await call('add', '{one:1}')).toMatchObject({ code: ExitCode.usage });
});
