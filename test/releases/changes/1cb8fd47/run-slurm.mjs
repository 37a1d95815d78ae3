// What a run asks of Slurm, whose sbatch here only notes the request.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { run } from './shared/run.mjs';

writeFileSync('sbatch', '#!/bin/sh\necho "$@" >options; cat >script; exit 1', { mode: 0o755 });
process.env.PATH = `${process.cwd()}:${process.env.PATH}`;
execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', 'key']);
const slurm = ['--slurm', '3', '--slurm-options', '-N 2', '--registrar', '127.0.0.1', '--sign', 'key'];
await run(...slurm, 'echo', ':::', 'a');
console.log(readFileSync('options', 'utf8').match(/--array=\S+|--nodes=\d|-N \d/g));
console.log('joins the pool at once:', /^exec .* serve scripting/m.test(readFileSync('script', 'utf8')));
