// Corrects 0.5.0: a job failed for good if the shutdown of its machine signalled the job first.
import { machine, runHere } from './shared/run.mjs';

const shutDown = `(sleep 0.2; kill ${machine}) & kill $$`;
console.log(runHere(`[ -e signalled ] || { touch signalled; ${shutDown}; }; echo`, ':::', 'done'));
