// A job still fails if it is killed on a machine that stays, or fails by itself while its machine shuts down.
import { machine, runHere } from './shared/run.mjs';

console.log(runHere('echo {}; kill $$', ':::', 'killed'));
console.log(
  runHere(`[ -e ran ] && exit; touch ran; kill ${machine}; sleep 0.2; echo {}; exit 3`, ':::', 'failed'),
);
