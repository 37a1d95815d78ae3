// The only machine stands still for longer than --keep.
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { run, startPool, until } from './shared/run.mjs';

const { child } = await startPool();
const running = run('--json', '--keep', '5s', `touch ${process.cwd()}/begun; sleep`, ':::', '3');
await until(() => existsSync('begun'));
child.kill('SIGSTOP');
await sleep(12_000);
child.kill('SIGCONT');
console.log((await running).stdout.trim().split('\n').at(-1));
process.exit();
