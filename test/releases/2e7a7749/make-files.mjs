// How the folder `files` was made, once, by the built release: node make-files.mjs ~/.cache/rserpool/releases/2e7a7749 FOLDER
// Its tokens, checkpoints and pages' storage entries are from ../keys/record.ts.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

const [release, folder] = process.argv.slice(2);
const command = join(release, 'packages/cli/bin/rserpool.js');
const run = (...args) => spawnSync(process.execPath, [command, ...args], { stdio: 'inherit' });
async function start(line) {
  const child = spawn(process.execPath, [command, ...line.split(' '), '--json']);
  process.once('exit', () => child.kill('SIGKILL'));
  return { child, ...JSON.parse(String((await once(child.stdout, 'data'))[0]).split('\n')[0]) };
}
process.chdir(folder);
process.env.RSERPOOL_REGISTRAR = (await start('registrar --asap 127.0.0.1:0 --enrp 127.0.0.1:0')).asap;

// A sweep with input files, whose second job fails.
await start('serve scripting');
const inputs = ['a.txt', 'b.txt', 'c.txt'];
for (const name of inputs) writeFileSync(name, `${name}\n`);
const job = 'cat {}; test {} != b.txt || test -n "$MENDED"';
run(
  ...'run -j 1 --joblog sweep.joblog --results sweep.csv --transfer-file {}'.split(' '),
  job,
  ':::',
  ...inputs,
);

// An access log with two servers, and some failed requests.
for (const delayMs of [10, 20]) {
  const server = createServer(({ url }, response) =>
    setTimeout(() => response.writeHead(url === '/7' ? 500 : 200).end('ok'), delayMs),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await start(`register Web tcp:127.0.0.1:${server.address().port}`);
}
const proxy = await start('proxy Web --listen 127.0.0.1:0 --mode http --access-log access.jsonl');
for (let page = 0; page < 20; page++) await (await fetch(`http://${proxy.address}/${page}`)).text();
proxy.child.kill();
await once(proxy.child, 'exit');

// Workloads in both forms of table, and what the simulator makes of all three.
writeFileSync('sizes.csv', 'arrival_s,size_ms\n0.25,120\n0.31,45.5\n0.27,300\n1.5,80\n');
const rows = [
  'end,duration_ms,server',
  ...[1, 2, 3, 4].map((n) => `2026-01-01T00:00:0${n}Z,${n * 400},"web ${n % 2}"`),
];
writeFileSync('durations.csv', `\ufeff${rows.join('\r\n')}\r\n`);
for (const workload of ['access.jsonl', 'sizes.csv', 'durations.csv']) {
  run(...`sim run --workload ${workload} --vary elements=1,2 --repetitions 1 --output study`.split(' '));
  renameSync('study/study.tsv', `${workload}.tsv`);
  rmSync('study', { recursive: true });
}
process.exit();
