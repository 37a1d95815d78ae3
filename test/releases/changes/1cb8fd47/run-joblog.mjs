// A sweep is continued after its script was mended, and again after a result was moved away.
import { renameSync, writeFileSync } from 'node:fs';
import { run, startPool } from './shared/run.mjs';

async function sweep(when) {
  const options = ['-k', '--basefile', 'model', '--return', '{}.out', '--joblog', 'log'];
  const { stdout } = await run(...options, 'sh model', ':::', 'a', 'b', 'c');
  console.log(when, stdout.split('\n').filter(Boolean));
}

await startPool();
writeFileSync('model', '[ $1 != b ] && echo $1 | tee $1.out');
await sweep('at first');
writeFileSync('model', 'echo $1 | tee $1.out');
await sweep('mended');
renameSync('a.out', 'archived');
await sweep('moved');
process.exit();
