import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { serve } from 'rserpool/rpc';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';

afterAll(endAll);

test('call prints results as lines of JSON, and errors as text', async () => {
  const registrar = await startRegistrar();
  const numbers = {
    add: ({ one, two }: { one: number; two: number }) => ({ sum: one + two }),
    list: () => [1, 2],
    forget: () => undefined,
    async *count({ upTo }: { upTo: number }) {
      for (let number = 1; number <= upTo; number++) yield await Promise.resolve(number);
    },
  };
  const server = await serve('Numbers', numbers, {
    methods: ['add', 'count', 'list', 'forget'],
    registrars: [registrar.asap],
  });
  onTestFinished(() => server.abort());
  const call = (...args: string[]) => runHere(['call', 'Numbers', ...args, '--registrar', registrar.asap]);
  expect(await call('add', '{"one":1,"two":2}')).toEqual({
    code: ExitCode.ok,
    stdout: '{"sum":3}',
    stderr: '',
  });
  expect(await call('count', '{"upTo":3}')).toMatchObject({ code: ExitCode.ok, stdout: '1\n2\n3' });
  expect(await call('list')).toEqual({ code: ExitCode.ok, stdout: '[1,2]', stderr: '' });
  expect(await call('forget')).toEqual({ code: ExitCode.ok, stdout: '', stderr: '' });
  expect(await call('substract', '{}')).toMatchObject({
    code: ExitCode.failure,
    stderr: expect.stringContaining("there is no method 'substract'") as unknown,
  });
  expect(await call('add', '{one:1}')).toMatchObject({ code: ExitCode.usage });
});

test('each call to a class has a new session', async () => {
  const registrar = await startRegistrar();
  class Order {
    apples = 0;
    add(apples: number): number {
      return (this.apples += apples);
    }
  }
  const options = { methods: ['add'], key: 'ab'.repeat(32), registrars: [registrar.asap] } as const;
  const server = await serve('Orders', Order, options);
  onTestFinished(() => server.abort());
  const add = () => runHere(['call', 'Orders', 'add', '2', '--registrar', registrar.asap]);
  const printsTwo = { code: ExitCode.ok, stdout: '2', stderr: '' };
  expect([await add(), await add()]).toEqual([printsTwo, printsTwo]);
});

test('a timeout says what the call was waiting for, and exits with 1', async () => {
  const registrar = await startRegistrar();
  const server = await serve(
    'Slow',
    { hang: () => new Promise(() => undefined) },
    { methods: ['hang'], registrars: [registrar.asap] },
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
  const server = await serve('Clock', clock, { methods: ['tick'], registrars: [registrar.asap] });
  onTestFinished(() => server.abort());
  const call = (method: string, timeout: string) =>
    runHere(['call', 'Clock', method, '--timeout', timeout, '--registrar', registrar.asap]);
  await until(async () => (await call('tick', '500ms')).stdout === '1\n2');
  for (const name of ['then', 'toString', 'close'])
    expect((await call(name, '60s')).stderr).toContain(`there is no method '${name}'`);
});
