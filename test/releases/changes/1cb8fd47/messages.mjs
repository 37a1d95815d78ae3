// Corrects 0.2.0: its advice for a missing program left out a remedy. Only the wording differs, not the fields or the exit code.
import { run, startPool } from './shared/run.mjs';

await startPool();
const { exitCode, stdout } = await run('--json', './absent', ':::', 'a');
const done = stdout
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))
  .find(({ event }) => event === 'done');
console.log(exitCode, done.outcome, done.fault, done.exitCode);
console.log(done.text);
process.exit();
