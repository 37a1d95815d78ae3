// The client that the other files here start: put yours in its place. Its order outlives every server.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';

process.on('SIGTERM', () => process.exit()); // the first process of a container ignores signals that it does not handle

const order = connect('orders').session();
for (;;) {
  try {
    console.log('apples:', await order.add({ apples: 1 }));
  } catch (error) {
    console.error(error.message);
  }
  await sleep(1_000);
}
