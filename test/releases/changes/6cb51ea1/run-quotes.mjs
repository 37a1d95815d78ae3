// Corrects 0.1.0: a value inside "{}" ran as shell code.
import { run, service } from './shared/command.mjs';
import './shared/pool.mjs';

await service('serve', 'scripting');
console.log(await run(['echo "{}"', ':::', '$(echo code)']));
process.exit();
