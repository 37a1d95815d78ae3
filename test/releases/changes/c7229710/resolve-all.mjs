// Corrects 0.7.0: resolve --all printed only 128 servers, without a warning.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startPool } from './shared/large-pool.mjs';

await startPool(130);
const args = [process.argv[2], 'resolve', 'Web', '--all', '--timeout', '90s'];
const { stdout } = await promisify(execFile)(process.execPath, args);
console.log(`${stdout.trim().split('\n').length} of 130 servers`);
process.exit();
