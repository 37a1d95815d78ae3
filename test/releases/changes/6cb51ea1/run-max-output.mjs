// It shows only that the limit is declared: a job that reaches it would need 16 GiB of disk.
import { execFileSync } from 'node:child_process';

const help = execFileSync(process.execPath, [process.argv[2], 'run', '--help'], { encoding: 'utf8' });
console.log(/--max-output.*?default:\s+(\w+)/s.exec(help)?.[1] ?? 'no limit');
process.exit();
