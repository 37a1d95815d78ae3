// A pool element that blocks its event loop: options as JSON in the first argument. For each line on standard input it blocks for that many
// milliseconds. Prints a line of JSON when it is registered and after each block.
import { createInterface } from 'node:readline';
import { PoolElement } from '@rserpool/pool';

const element = await PoolElement.register({
  ...JSON.parse(process.argv[2] ?? '{}'),
  commits: false,
  serve: async (session) => {
    for await (const message of session) await session.send(message.data);
  },
});
console.log(JSON.stringify({ registered: element.id }));
for await (const line of createInterface({ input: process.stdin })) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(line));
  console.log(JSON.stringify({ blocked: Number(line) }));
}
