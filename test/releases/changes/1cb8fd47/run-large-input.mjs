// A job with a large input fails.
import { readFileSync, writeFileSync } from 'node:fs';
import { run, startPool } from './shared/run.mjs';

await startPool();
writeFileSync('large', Buffer.alloc(5_000_000));
await run(
  '--basefile',
  'large',
  `stat -c 'an attempt with %h links' {} >>${process.cwd()}/attempts; false`,
  ':::',
  'large',
);
console.log(readFileSync('attempts', 'utf8'));
process.exit();
