// Corrects 0.1.0: a machine ran jobs for every local account.
import { chmodSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { run, service } from './shared/command.mjs';
import './shared/pool.mjs';

// The capability lets that account load the command from root's folders.
const asNobody =
  'setpriv --reuid 65534 --securebits +no_setuid_fixup --inh-caps +dac_read_search --ambient-caps +dac_read_search';
for (const folder of ['.', tmpdir()]) chmodSync(folder, 0o1777);
await service('serve', 'scripting');
const job = ['echo', ':::', 'ran'];
console.log('owner', await run(job));
console.log('other', await run(job, asNobody.split(' ')));
process.exit();
