import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { Registrar, silent } from 'rserpool';

export const host = '127.0.0.1';

export interface Program {
  readonly child: Subprocess;
  readonly port: number;
}

export const registrar = await Registrar.start({
  asap: `${host}:0`,
  enrp: `${host}:0`,
  transport: 'sctp-udp',
  log: silent,
});
const folder = mkdtempSync(join(tmpdir(), 'bench-gateway-'));
process.on('exit', () => rmSync(folder, { recursive: true }));

export async function listen(server: Server, port = 0): Promise<number> {
  await once(server.listen({ host, port, backlog: 4_096 }), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Starts a script whose first line has its address. */
export async function node(script: string, ...args: string[]): Promise<Program> {
  const path = fileURLToPath(new URL(script, import.meta.url));
  const child = new Subprocess([process.execPath, path, ...args], { stderr: 'inherit', keptLines: 10 });
  const line = await child.stdout.take(() => true, AbortSignal.timeout(60_000));
  return { child, port: Number(/:(\d+)/.exec(line)?.[1]) };
}

export function rserpool(...args: string[]): Promise<Program> {
  const common = ['--registrar', registrar.asapAddress, '--log-level', 'error'];
  return node('../../packages/cli/bin/rserpool.js', ...args, ...common);
}

/** HAProxy with one thread, and otherwise its defaults. */
export async function haproxy(serverPort: number, mode = 'tcp'): Promise<Program> {
  const probe = createServer();
  const port = await listen(probe);
  await once(probe.close(), 'close');
  const file = join(folder, 'haproxy.cfg');
  writeFileSync(
    file,
    `global
      nbthread 1
      maxconn 100
    listen bench
      mode ${mode}
      bind ${host}:${port}
      timeout connect 1m
      timeout client 1m
      timeout server 1m
      server one ${host}:${serverPort}\n`,
  );
  const child = new Subprocess(['haproxy', '-db', '-f', file], { stdout: 'inherit', stderr: 'inherit' });
  await sleep(500); // it does not say when it listens
  return { child, port };
}
