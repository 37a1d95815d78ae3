// Corrects 0.5.0: a value in a here-document ran as shell code.
import { runHere } from './shared/run.mjs';

console.log(runHere('cat <<END\ntitle = {}\nEND', ':::', '$(echo code)'));
