// Corrects 0.4.0: a replay lost the work before an internal redirect of nginx, and the requests whose duration is -1.
import { writeFileSync } from 'node:fs';
import { openWorkload, simulate } from '@rserpool/simulator';

writeFileSync('access.log', '1772359200.083 200 app:80 : files:80 0.080 : 0.003\n1772359201.000 503 - -1\n');
const workload = openWorkload('access.log', [], '$msec $status $upstream_addr $upstream_response_time');
const { requests, handlingTimeMs } = simulate({ workload }, 1);
console.log(`requests: ${requests}, mean: ${Math.round(handlingTimeMs)} ms`);
