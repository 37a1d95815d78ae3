import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { Registrar } from 'rserpool';

const reports = [8, 10, 12, 14].map(
  (second) => `at ${second} s: send c1 to r1: endpoint-unreachable EchoPool/e1`,
);
const lines = [
  'title Four reports remove a server',
  'links delay 2 ms',
  'registrar r1',
  'element e1: pool EchoPool',
  'client c1',
  ...reports,
  'within 100 ms: r1 told removed with elementId e1',
];
writeFileSync('reports.world', lines.join('\n'));
console.log(
  'world exits with',
  spawnSync(process.execPath, [process.argv[2], 'world', 'reports.world']).status,
);

process.emitWarning = (text) => console.log(text);
await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', maxBadElementReports: 5 });
process.exit();
