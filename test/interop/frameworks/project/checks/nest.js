// With its shutdown hooks, NestJS ends on SIGTERM, after its server has answered and left the pool.
import assert from 'node:assert/strict';
import { connect, serve } from 'rserpool/rpc';
import { membersOf, start } from '../lib/checking.js';
import { clientOptions, serverOptions } from '../lib/network.js';

await serve('steady', { ping() {} }, serverOptions(['ping']));
const { child, ended, printed } = start('lib/nest-service.js');
await printed(/ready/);
const price = connect('prices', clientOptions()).price();
await printed(/busy/);
child.kill('SIGTERM');
await printed(/cleaned up after SIGTERM/);
assert.equal(await price, 100);
console.log('the call is answered');
assert.equal(await ended, 'SIGTERM');
assert.deepEqual(membersOf('prices'), []);
process.exit(0);
