// Corrects 0.6.0: without /proc, a job succeeded although the process that was writing its result had been stopped.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const env = { ...process.env, NODE_OPTIONS: `--import ${new URL('shared/hide-proc.mjs', import.meta.url)}` };
const job = '{ echo first; sleep {}; echo last; } >out &';
const { status } = spawnSync(
  process.execPath,
  [process.argv[2], 'run', '-S', ':', '--wd', '...', '--return', 'out', job, ':::', '600'],
  { env },
);
console.log(`exit code ${status}, ${existsSync('out') ? 'half a' : 'no'} result`);
