import { writeSync } from 'node:fs';

/** Tells the supervisor, and kills this server in the way that the variable DEATH names. */
export function die(): never {
  writeSync(1, '{"event":"dying"}\n');
  const death = process.env['DEATH'];
  if (death === 'heap') for (const rows = []; ;) rows.push(new Array<number>(100_000).fill(0.5));
  // Unlike a loop, this leaves the CPU to the other rows.
  if (death === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  process.exit(70);
}
