// Runs the complete programs of the README and of the page on steps, and the latter's class in processes of which one is killed.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { transformSync } from 'esbuild';
import { Registrar, connect, silent } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';

const read = (page: string): string => readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');

function start(source = ''): Subprocess {
  const { code } = transformSync(source, { loader: 'ts' });
  const cwd = fileURLToPath(new URL('../../../examples', import.meta.url));
  const child = new Subprocess([process.execPath, '--input-type=module', '--eval', code], {
    cwd,
    stderr: 'inherit',
  });
  onTestFinished(() => child.kill('SIGKILL'));
  return child;
}

test.each(['README.md', 'docs/rpc/steps.md'])('the program of %s prints what it says', async (page) => {
  const program = start(/```ts\n([^]*?)```/.exec(read(page))?.[1]);
  expect(read(page)).toContain(`prints \`${await program.stdout.take()}\``);
  expect(await program.ended).toMatchObject({ code: 0 });
});

test('after kill -9 during the charge, the bank gets the same amount and key again', async () => {
  const registrar = await Registrar.start({
    asap: 'tcp://127.0.0.1:0',
    enrp: 'tcp://127.0.0.1:0',
    log: silent,
  });
  onTestFinished(() => registrar.stop());
  const options = { transport: 'tcp', registrars: [registrar.asapAddress], timeoutMs: 600_000 } as const;
  const startServer = (bankAnswer: string): Subprocess =>
    start(`
      import { serve } from 'rserpool/rpc';
      ${/class Order \{[^]*?\n\}/.exec(read('docs/rpc/steps.md'))?.[0]}
      function charge(cents, key) {
        console.log(cents + ' ' + key);
        return ${bankAnswer};
      }
      await serve('orders', Order, { methods: ['add', 'pay'], key: '5a'.repeat(32), ...${JSON.stringify(options)} });`);
  type Order = new () => { add(input: { apples: number }): number; pay(): string };
  await using orders = connect<Order>('orders', { ...options, log: silent });
  const order = orders.session();

  const first = startServer('new Promise(() => {})');
  await order.add({ apples: 5 });
  const paid = order.pay();
  const request = await first.stdout.take();
  await first.stop('SIGKILL');
  const second = startServer('cents');

  expect(await paid).toBe('paid 200 cents');
  expect(request).toMatch(/^200 \S{20}/);
  expect(await second.stdout.take()).toBe(request);
  expect(await order.add({ apples: 1 })).toBe(1);
});
