// What a run prints besides the output of its jobs.
import { run, startPool } from './shared/run.mjs';

await startPool();
process.env.OMP_NUM_THREADS = '2';
for (const when of ['at first', 'continued']) {
  const { stdout, stderr } = await run('-v', '--joblog', 'log', 'echo {%} {}', ':::', 'a');
  console.log(when, { stdout, hasNotice: /OMP_NUM_THREADS|skipped/.test(stderr) });
}
process.exit();
