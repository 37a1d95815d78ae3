// Preloaded into each long-lived process. Answers a message from the parent with what the process retains.
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapCodeStatistics, queryObjects, writeHeapSnapshot } from 'node:v8';
import type { Usage } from '../usage.ts';

/** Node does not export this class, and `getActiveResourcesInfo` omits timers that are not referenced. */
const timerClass = setTimeout(() => undefined).constructor;

async function measure(): Promise<Usage> {
  const timers = queryObjects(timerClass, { format: 'count' });
  // Finalizers and the release of buffers need turns of the event loop.
  for (let round = 0; round < 2; round++) {
    await sleep(50);
    gc?.();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const code = getHeapCodeStatistics();
  const heapBytes = heapUsed + arrayBuffers - code.code_and_metadata_size - code.bytecode_and_metadata_size;
  return { heapBytes, descriptors: readdirSync('/proc/self/fd').length, timers };
}

process.on('message', ({ snapshotPath }: { snapshotPath?: string }) => {
  if (snapshotPath !== undefined) writeHeapSnapshot(snapshotPath);
  void measure().then((usage) => process.send?.(usage));
});
process.on('disconnect', () => process.exit(1));
