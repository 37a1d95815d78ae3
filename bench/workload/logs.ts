// Do the logs of nginx and HAProxy lead to the same advice as our proxy's? All three pass the same traffic to equal sets of servers, by
// round robin over kept connections. Each log is then simulated under three policies. Takes a minute and a half.
//
//   node bench/workload/logs.ts [--seed N] [--keep FOLDER] [--short]
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { Summary } from '@rserpool/simulator';
import { freePorts } from '@rserpool/testkit';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { RandomStream } from '@rserpool/virtual-network';
import { PoolElement, silent } from 'rserpool';
import { host, listen, registrar, rserpool } from '../gateway/programs.ts';
import { traffic } from './traffic.ts';
import { WaitingServer } from './waiting-server.ts';

const { values } = parseArgs({
  options: { seed: { type: 'string', default: '1' }, keep: { type: 'string' }, short: { type: 'boolean' } },
});
const folder = mkdtempSync(join(tmpdir(), 'bench-logs-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
const policies = ['least-connections', 'weighted-round-robin', 'round-robin'];
const combined =
  '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" "$http_user_agent"';
const seconds = `${combined} $request_time $upstream_addr $upstream_response_time`;

/** The simulator orders servers by their names, and that order decides who gets which request. So the ports ascend. */
async function startServers(): Promise<string[]> {
  const ports = (await freePorts(3)).toSorted((one, other) => one - other);
  for (const [index, speed] of [1.3, 1, 0.7].entries())
    await listen(new WaitingServer('workers:4', speed).http, ports[index]);
  return ports.map((port) => `${host}:${port}`);
}

function start(command: string, name: string, configuration: string): Subprocess {
  writeFileSync(join(folder, name), configuration);
  return new Subprocess(['sh', '-c', `cd "$0" && exec ${command}`, folder], { stderr: 'inherit' });
}

for (const [index, address] of (await startServers()).entries())
  await PoolElement.register({
    pool: 'Web',
    service: `tcp:${address}`,
    elementId: index + 1,
    registrars: [registrar.asapAddress],
    log: silent,
  });
const ours = await rserpool('proxy', 'Web', '--listen=0', '--mode=http', `--access-log=${folder}/ours.log`);
const [haproxyPort = 0, nginxPort = 0] = await freePorts(2);
const haproxy = start(
  'haproxy -db -f haproxy.cfg > haproxy.log',
  'haproxy.cfg',
  `global
    nbthread 1
    maxconn 400
  listen web
    mode http
    bind ${host}:${haproxyPort}
    log stdout local0
    option httplog
    balance roundrobin
    http-reuse always
    ${['connect', 'client', 'server'].map((side) => `timeout ${side} 1m`).join('\n')}
    ${(await startServers()).map((address, index) => `server s${index} ${address}`).join('\n')}\n`,
);
const nginx = start(
  'nginx -p . -e stderr -c nginx.conf',
  'nginx.conf',
  `daemon off; master_process off; pid nginx.pid; events {}
  http {
    log_format timed '${seconds} $msec';
    log_format seconds '${seconds}';
    log_format json escape=json '{"ts":$msec,"took":$request_time,"to":"$upstream_addr","status":$status}';
    access_log nginx.log timed; access_log nginx-seconds.log seconds; access_log nginx.jsonl json;
    upstream web { ${(await startServers()).map((address) => `server ${address};`).join(' ')} keepalive 100; }
    proxy_http_version 1.1; proxy_set_header Connection '';
    server { listen ${host}:${nginxPort}; location / { proxy_pass http://web; } }
  }`,
);
await sleep(1_000); // they do not say when they listen

// Requests keep a distance, so that all proxies see them in the same order, and choose the same servers.
const answers: Promise<unknown>[] = [];
const startMs = performance.now();
for (const { atMs, path } of traffic(new RandomStream(Number(values.seed)), values.short ? 500 : 70_000)) {
  await sleep(Math.max(2, startMs + atMs - performance.now()));
  for (const port of [ours.port, haproxyPort, nginxPort])
    answers.push(
      once(get({ host, port, path, agent: false }), 'response').then(([answer]) =>
        once((answer as IncomingMessage).resume(), 'end'),
      ),
    );
}
await Promise.all(answers);
for (const child of [ours.child, haproxy, nginx]) {
  child.kill('SIGTERM');
  await child.ended;
}
if (values.keep !== undefined) cpSync(folder, values.keep, { recursive: true });

console.log(`Simulated mean under ${policies.join(', ')} (in brackets: divided by that of our log)`);
let ownMeans: number[] | undefined;
for (const [log = '', ...args] of [
  ['ours.log'],
  ['haproxy.log'],
  ['nginx.log', `--log-format=${seconds} $msec`],
  ['nginx.jsonl', '--column=end=ts:s', '--column=duration=took:s', '--column=server=to'],
  ['nginx-seconds.log', `--log-format=${seconds}`],
]) {
  const output = execFileSync(process.execPath, [
    fileURLToPath(new URL('../../packages/cli/bin/rserpool.js', import.meta.url)),
    ...['sim', 'run', '--workload', join(folder, log), ...args, '--set=concurrency=workers:4'],
    ...[`--vary=policy=${policies.join()}`, '--json', '--output', folder],
  ]);
  const { points } = JSON.parse(output.toString().split('\n', 1)[0] ?? '') as Summary;
  const means = points.map(({ estimates }) => 1_000 * (estimates.handlingTime?.mean ?? NaN));
  ownMeans ??= means;
  const cells = means.map(
    (ms, index) => `${ms.toFixed(0).padStart(5)} ms (${(ms / (ownMeans?.[index] ?? NaN)).toFixed(2)})`,
  );
  console.log(`  ${log.padEnd(18)}${cells.join('')}`);
}
process.exit();
