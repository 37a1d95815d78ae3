// The NestJS application of docs/rpc/frameworks.md answers as the page says, and leaves its pool on SIGTERM.
import assert from 'node:assert/strict';
import { buildSync } from 'esbuild';
import { connect, serve } from 'rserpool/rpc';
import { membersOf, shownCommands, start } from '../lib/checking.js';
import { clientOptions, serverOptions } from '../lib/network.js';
import { Order } from '../lib/order.js';

const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
buildSync({ entryPoints: ['src/main.ts'], outdir: 'src', tsconfigRaw });
await serve('orders', Order, serverOptions(['add']));
const { child, ended, printed } = start('src/main.js');
await printed(/AppModule dependencies initialized/);
for (const { command, output } of shownCommands('rserpool call')) {
  const [pool, method, input] = command.split(' ').slice(3);
  assert.equal(JSON.stringify(await connect(pool, clientOptions())[method](JSON.parse(input))), output);
}
child.kill('SIGTERM');
assert.equal(await ended, 'SIGTERM');
assert.deepEqual(membersOf('checkout'), []);
process.exit(0);
