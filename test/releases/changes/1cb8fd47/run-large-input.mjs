// A job with a large input fails.
// Corrects 0.3.0: jobs had hard links to one input, and could change it for each other unnoticed.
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
