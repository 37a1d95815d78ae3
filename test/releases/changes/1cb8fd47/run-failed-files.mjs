// A job writes its result, and then fails.
import { existsSync } from 'node:fs';
import { run, startPool } from './shared/run.mjs';

await startPool();
const { exitCode } = await run('--return', '{}', 'echo half >{}; false', ':::', 'out');
console.log({ exitCode, isReturned: existsSync('out'), isKept: existsSync('rserpool-failed') });
process.exit();
