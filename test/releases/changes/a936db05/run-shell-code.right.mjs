// Values that bash does not execute still work in here-documents, comments and arithmetic.
import { runHere } from './shared/run.mjs';

console.log(runHere('cat <<END\ntitle = {}\nEND', ':::', 'first', "it's (1); 5 $", 'C:\\dir', 'a "b"'));
console.log(runHere("cat <<'END' # {1}\n{1} {2}\nEND\n[[ {2} -eq 6 ]]", ':::', '$(date)', ':::', '2*3'));
