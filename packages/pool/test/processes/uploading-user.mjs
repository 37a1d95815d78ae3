// Uploads messages in a session with commits, as fast as `send` allows: settings as JSON in the first argument. It needs --expose-gc.
// Prints a line when `send` first has to wait, and at the end a line of JSON with the largest growth of its memory.
import { PoolUser } from '@rserpool/pool';

const { registrars, count, sizeBytes } = JSON.parse(process.argv[2]);
const user = new PoolUser({ registrars });
const session = await user.openSession('uploads', {
  commits: true,
  commitTimeoutMs: Infinity,
  timeoutMs: Infinity,
});

function usedBytes() {
  globalThis.gc();
  globalThis.gc(); // completes the first one's release of buffers
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const startBytes = usedBytes();
const samples = [];
const sample = () => samples.push(usedBytes() - startBytes);
const data = Buffer.alloc(sizeBytes);
let sent = 0;
// The event loop runs only when a send waits.
setImmediate(() => {
  sample();
  console.log(sent);
});
session.on('failover', sample);
while (sent < count) {
  sent++;
  await session.send(data);
  if (sent % (count / 10) === 0) sample();
}
const { undelivered } = await session.close();
console.log(
  JSON.stringify({
    peakBytes: Math.max(...samples),
    endBytes: usedBytes() - startBytes,
    undelivered: undelivered.length,
  }),
);
await user.close();
