// The first upstream only authorises, and the second does the work. The remedy is to keep only the last group of each line.
import { writeFileSync } from 'node:fs';
import { openWorkload, simulate } from '@rserpool/simulator';

const log = '1772359200.205 200 auth:80 : app:80 0.005 : 0.200\n';
for (const [name, text] of Object.entries({ unchanged: log, edited: log.replace(/[^ "]+ : /g, '') })) {
  writeFileSync(`${name}.log`, text);
  const workload = openWorkload(`${name}.log`, [], '$msec $status $upstream_addr $upstream_response_time');
  console.log(name, `${Math.round(simulate({ workload }, 1).handlingTimeMs)} ms`);
}
