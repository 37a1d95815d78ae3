// A job exceeds --timeout, with --retries.
import { run, startPool } from './shared/run.mjs';

await startPool();
const { stdout } = await run('--json', '--retries', '2', '--timeout', '200ms', 'sleep', ':::', '100');
console.log(stdout.trim().split('\n').at(-1));
process.exit();
