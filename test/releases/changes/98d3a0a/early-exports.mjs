import { readFileSync } from 'node:fs';
import * as sctp from '@rserpool/sctp';
import * as testkit from '@rserpool/testkit';
import * as transport from '@rserpool/transport';

console.log('new peers a second:', sctp.defaultEndpointLimits.maxStatelessAnswersPerSecond);
const tools = ['MemoryNetwork', 'realClock', 'FaultProxy', 'runEndurance'];
console.log('test tools:', tools.filter((name) => name in testkit || name in transport).join());

// The library declares Session itself, or exports everything of the package that does.
const workspace = 'node_modules/@rserpool/cli/..'; // the packed library has its declarations elsewhere
const index = readFileSync(`${workspace}/rserpool/dist/index.d.ts`, 'utf8');
const owner = /export \* from ['"]@rserpool\/(pool)['"]/.exec(index)?.[1] ?? 'rserpool';
const declarations = (path) => readFileSync(`${workspace}/${owner}/dist/${path}.d.ts`, 'utf8');
const [, module] = /\{ Session \} from ['"](.*)\.[jt]s/.exec(declarations('index'));
console.log(
  'the constructor of Session is internal:',
  /@internal[^/]*\/\s*constructor|private constructor/.test(declarations(module)),
);
process.exit();
