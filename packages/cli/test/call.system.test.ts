import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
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

test('a timeout says what the call was waiting for, and exits with 1', async () => {
  const registrar = await startRegistrar();
  const server = await serve(
    'Slow',
    { hang: () => new Promise(() => undefined) },
    { registrars: [registrar.asap] },
  );
  onTestFinished(() => server.abort());
  const [unused] = await freePorts(1);
  const cases = [
    ['Slwo', registrar.asap, 'unknown pool: no element is registered under this name'],
    ['Slow', registrar.asap, 'server '],
    ['Slow', `127.0.0.1:${unused}`, 'no registrar answers'],
  ] as const;
  for (const [pool, address, reason] of cases)
    // On a busy machine, the time can be over before the call has come that far.
    await until(async () => {
      const { code, stderr } = await runHere([
        'call',
        pool,
        'hang',
        '--timeout',
        '300ms',
        '--registrar',
        address,
      ]);
      expect(code).toBe(ExitCode.failure);
      return stderr.includes(`${pool}.hang: no answer after 300 ms: ${reason}`);
    });
});

test('a stream may outlast the timeout once its first item has arrived', async () => {
  const registrar = await startRegistrar();
  const clock = {
    async *tick() {
      yield 1;
      await sleep(600);
      yield 2;
    },
  };
  const server = await serve('Clock', clock, { registrars: [registrar.asap] });
  onTestFinished(() => server.abort());
  const call = (method: string, timeout: string) =>
    runHere(['call', 'Clock', method, '--timeout', timeout, '--registrar', registrar.asap]);
  await until(async () => (await call('tick', '500ms')).stdout === '1\n2');
  for (const name of ['then', 'toString', 'close'])
    expect((await call(name, '60s')).stderr).toContain(`there is no method '${name}'`);
});
