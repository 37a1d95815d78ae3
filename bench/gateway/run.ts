// The gateway's commands: TCP throughput beside HAProxy and a bare pipe, the cost of an HTTP request, memory,
// and how soon DNS forgets a dead server. Needs Linux.
//
//   node bench/gateway/run.ts [--short]
import { execFile } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { cpuMsOf, median } from '../measures.ts';
import { haproxy, host, listen, node, type Program, rserpool } from './programs.ts';

const size = process.argv.includes('--short')
  ? { rounds: 1, megabytes: 100, connections: 500, slowSeconds: 0.25, httpSeconds: 1 }
  : { rounds: 7, megabytes: 1_000, connections: 10_000, slowSeconds: 10, httpSeconds: 3 };
const megabyte = Buffer.alloc(1e6);

/** Sends as many megabytes as its client asks for. */
const source = createServer((socket) => {
  socket.on('error', () => undefined);
  socket.once('data', (request) => {
    let left = Number(String(request));
    const send = (): void => {
      if (left-- > 0) socket.write(megabyte, (error) => error ?? send());
      else socket.end();
    };
    send();
  });
});
const sourcePort = await listen(source);

/** Reads into one buffer, so that the proxy is what limits the rate. */
async function download({ child, port }: Program): Promise<{ ms: number; cpuMs: number }> {
  const [startMs, startCpuMs] = [performance.now(), cpuMsOf(child.pid)];
  const socket = connect({ host, port, onread: { buffer: Buffer.alloc(1e6), callback: () => true } });
  socket.write(String(size.megabytes));
  await once(socket, 'close');
  if (socket.bytesRead !== size.megabytes * 1e6) throw new Error(`got ${socket.bytesRead} bytes`);
  return { ms: performance.now() - startMs, cpuMs: cpuMsOf(child.pid) - startCpuMs };
}

async function throughput(): Promise<void> {
  const programs = {
    ...(lacks(missingProgram('haproxy')) ? {} : { HAProxy: await haproxy(sourcePort) }),
    'bare pipe': await node('bare-pipe.js', String(sourcePort)),
    'rserpool proxy': await rserpool('proxy', 'Source', '--listen', '0'),
  };
  const runs: { name: string; ms: number; cpuMs: number }[] = [];
  for (let round = 0; round < size.rounds; round++)
    for (const [name, program] of Object.entries(programs)) runs.push({ name, ...(await download(program)) });
  const rate = (name: string, time: 'ms' | 'cpuMs'): number =>
    (1_000 * size.megabytes) / median(runs.filter((run) => run.name === name).map((run) => run[time]));
  console.log(`One TCP connection, median of ${size.rounds} downloads of ${size.megabytes} MB`);
  for (const name of Object.keys(programs)) {
    const text = (time: 'ms' | 'cpuMs', unit: string): string =>
      `${rate(name, time).toFixed(0)} ${unit} (ours: ${(rate('rserpool proxy', time) / rate(name, time)).toFixed(2)})`;
    console.log(`  ${name.padEnd(15)} ${text('ms', 'MB/s')}, ${text('cpuMs', 'MB per CPU second')}`);
  }
}

/** The server is in this process, and may be what limits the rate. So only processor time is compared. */
async function httpCost(): Promise<void> {
  if (lacks(missingProgram('haproxy', 'wrk'))) return;
  const port = await listen(createHttpServer((_, response) => response.end('hello')));
  await rserpool('register', 'Web', `tcp:${port}`, '--check-interval', '1h');
  const proxy = ['proxy', 'Web', '--listen', '0', '--mode', 'http'];
  const programs = Object.entries({
    HAProxy: await haproxy(port, 'http'),
    'rserpool proxy': await rserpool(...proxy),
    'with access log': await rserpool(...proxy, '--access-log', '/dev/null'),
  }).map(([name, program]) => ({ name, ...program, costsUs: [] as number[] }));
  for (let round = 0; round < size.rounds; round++) {
    for (const { child, port: proxyPort, costsUs } of programs) {
      const startCpuMs = cpuMsOf(child.pid);
      const load = ['-t1', '-c32', `-d${size.httpSeconds}`, `http://${host}:${proxyPort}/`];
      const { stdout } = await promisify(execFile)('wrk', load);
      if (stdout.includes('Non-2xx')) throw new Error(stdout);
      costsUs.push(
        (1_000 * (cpuMsOf(child.pid) - startCpuMs)) / Number(/(\d+) requests in/.exec(stdout)?.[1]),
      );
    }
  }
  console.log(
    `Small HTTP requests on 32 connections, median of ${size.rounds} runs of ${size.httpSeconds} s`,
  );
  for (const { name, costsUs } of programs)
    console.log(`  ${name.padEnd(15)} ${median(costsUs).toFixed(0)} µs of CPU each`);
}

async function memory(): Promise<void> {
  const { child, port } = await rserpool('proxy', 'Source', '--listen', '0');
  const read = (file: string, field: RegExp): number =>
    Number(field.exec(readFileSync(`/proc/${child.pid}/${file}`, 'utf8'))?.[1]);
  const print = (when: string): void =>
    console.log(`  ${(read('status', /VmRSS:\s*(\d+)/) / 1_024).toFixed(0)} MiB ${when}`);
  // Each connection takes two file descriptors.
  const count = Math.min(size.connections, Math.floor(read('limits', /open files\s*(\d+)/) / 2) - 50);
  console.log('Resident memory of the proxy');
  print('at the start');
  const sockets: Socket[] = [];
  while (sockets.length < count) {
    sockets.push(connect({ host, port }));
    await once(source, 'connection');
  }
  print(`with ${count} connections`);
  sockets[0]?.write('Infinity');
  const reading = setInterval(() => void sockets[0]?.read(), 100);
  for (const step of [1, 2, 3]) {
    await sleep(size.slowSeconds * 1_000);
    print(`after one of them has read an endless stream slowly for ${step * size.slowSeconds} s`);
  }
  clearInterval(reading);
  for (const socket of sockets) socket.resetAndDestroy();
}

async function dnsDelay(): Promise<void> {
  const server = createServer();
  const port = await listen(server);
  const resolver = new Resolver();
  resolver.setServers([`${host}:${(await rserpool('dns', 'Source', '--listen', '0', '--ttl', '0')).port}`]);
  const until = async (count: number): Promise<number> => {
    const startMs = performance.now();
    while ((await resolver.resolveSrv('source.pool')).length !== count) {
      if (performance.now() - startMs > 60_000) throw new Error(`DNS never had ${count} servers`);
      await sleep(20);
    }
    return performance.now() - startMs;
  };
  const delaysMs = { 'the server stops': [] as number[], 'its register process is killed': [] as number[] };
  for (let round = 0; round < size.rounds; round++) {
    const { child } = await rserpool('register', 'Source', `tcp:${port}`);
    await until(2);
    await sleep((500 * round) / size.rounds); // at any moment between two checks
    server.close();
    delaysMs['the server stops'].push(await until(1));
    await listen(server, port);
    await until(2);
    child.kill('SIGKILL');
    delaysMs['its register process is killed'].push(await until(1));
  }
  console.log('Time until a server is out of DNS answers');
  for (const [what, ms] of Object.entries(delaysMs))
    console.log(`  ${what}: median ${median(ms).toFixed(0)} ms, at most ${Math.max(...ms).toFixed(0)} ms`);
}

await rserpool('register', 'Source', `tcp:${sourcePort}`, '--check-interval', '1h');
await throughput();
await httpCost();
await dnsDelay();
await memory();
console.log(`Load average: ${loadavg()[0] ?? 0}`);
process.exit();
