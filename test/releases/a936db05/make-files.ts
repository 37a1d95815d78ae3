// How the logs in `files` were made, and replayed by the built release, once: npx tsx test/releases/a936db05/make-files.ts
// The other files are from ../keys/record.ts and ../stored/record.ts.
import { execFileSync } from 'node:child_process';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtRelease } from '@rserpool/testkit/releases';
import { proxyLines } from '../../../packages/simulator/test/proxy-logs.ts';

const { command } = await builtRelease('a936db05');
process.chdir(join(import.meta.dirname, 'files'));

const requests = Array.from({ length: 12 }, (_, index) => ({
  atMs: Date.UTC(2026, 2, 1, 10) + 170 * index,
  ms: 100 + 35 * ((index * 5) % 7),
  method: index % 3 === 0 ? 'POST' : 'GET',
  status: index === 7 ? 500 : 200,
  service: 'cart',
  server: `10.0.0.${1 + (index % 2)}:80`,
}));

for (const [index, { recipe, lineOf }] of proxyLines.entries()) {
  const log = `${recipe}-${index + 1}.txt`;
  writeFileSync(log, requests.map((request) => `${lineOf(request)}\n`).join(''), { flag: 'wx' });
  const study = `sim run --workload ${log} --log-format ${recipe} --vary elements=1,2 --repetitions 1 --output study`;
  execFileSync(process.execPath, [command, ...study.split(' ')]);
  renameSync('study/study.tsv', `${log}.tsv`);
  rmSync('study', { recursive: true });
}
