// Corrects 0.4.0: a job counted as done although a start-up file had replaced its shell before the command.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';

writeFileSync('start-up.sh', '[ "$PARALLEL_SEQ" = 1 ] || exec sh\n');
const words = ['run', '-S', ':', '--var', 'BASH_ENV=./start-up.sh', 'echo', ':::', 'a', 'b'];
const { status, stdout } = spawnSync(process.execPath, [process.argv[2], ...words], { encoding: 'utf8' });
console.log({ status, stdout });
