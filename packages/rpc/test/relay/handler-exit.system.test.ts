import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const program = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { connect } from 'rserpool/rpc/browser';
  import { handler } from 'rserpool/rpc/handler';

  class Cart {
    count = 0;
    add() { return ++this.count; }
    async *pay(_, call) { yield await call.step('charge', () => 'paid'); }
  }
  const route = handler(Cart, { pool: 'cart', methods: ['add', 'pay'], key: 'ab'.repeat(32) });
  globalThis.fetch = (url, init) => route(new Request(url, init));
  const cart = connect('http://localhost/api').session();
  console.log(await cart.add());
  for await (const item of cart.pay()) console.log(item);
  void sleep(8_000, undefined, { ref: false }).then(() => {
    console.log('still running');
    process.exit();
  });
`;

test('a handler does not keep its process alive after its last call', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
  });
  expect(stdout).toBe('1\npaid\n');
}, 30_000);
