import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { until } from '@rserpool/testkit/until';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { Registrar, silent } from 'rserpool';
import { connect } from 'rserpool/rpc';
import { BenchProcess } from '../bench-process.ts';
import type { Ailment, Cart, prices } from './server.ts';

const [servers, queryMs, connections] = [4, 100, 2];
export const capacityPerSecond = (servers * connections * 1_000) / queryMs;

export interface Site {
  /** A call, the first call of a new session, and a request through HAProxy. */
  readonly ways: readonly (() => Promise<unknown>)[];
  /** Gives it to one server. */
  harm(ailment: Ailment): Promise<unknown>;
  stop(): Promise<void>;
}

/** Four server processes with a registrar, and HAProxy in front of the same processes. */
export async function startSite(timeoutMs: number): Promise<Site> {
  const shared = { transport: 'tcp', log: silent } as const;
  const registrar = await Registrar.start({ ...shared, asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const start = (): BenchProcess =>
    new BenchProcess(new URL('server.ts', import.meta.url), [registrar.asapAddress, queryMs, connections]);
  const processes = [start(), ...Array.from({ length: servers - 1 }, start)] as const;
  const ports = await Promise.all(processes.map((server) => server.next<number>()));
  const [port] = await freePorts(1);
  const folder = mkdtempSync(join(tmpdir(), 'bench-bad-servers-'));
  // Like the pool, HAProxy has no health check that knows the database. Its check of the port brings a server back after about 15 s.
  writeFileSync(
    join(folder, 'haproxy.cfg'),
    `global
      nbthread 1
      maxconn 4000
    listen bench
      mode http
      bind 127.0.0.1:${port}
      balance leastconn
      timeout connect 5s
      timeout client 1m
      timeout server ${timeoutMs}
      default-server check downinter 5s fastinter 5s rise 3 observe layer7 error-limit 3 on-error mark-down
      ${ports.map((at) => `server s${at} 127.0.0.1:${at}`).join('\n')}\n`,
  );
  const haproxy = new Subprocess(['haproxy', '-db', '-f', join(folder, 'haproxy.cfg')], { keptLines: 10 });
  const request = async (): Promise<true> => {
    const response = await fetch(`http://127.0.0.1:${port}`);
    await response.arrayBuffer();
    if (!response.ok) throw new Error(`status ${response.status}`);
    return true;
  };
  await until(() => request().catch(() => false));
  const options = { ...shared, registrars: [registrar.asapAddress], timeoutMs };
  const [calls, carts] = [connect<typeof prices>('prices', options), connect<typeof Cart>('carts', options)];
  return {
    ways: [() => calls.get(), () => carts.session().add(), request],
    harm: (ailment) => processes[0].ask(ailment),
    async stop() {
      haproxy.kill('SIGKILL');
      await Promise.all([calls.close(), carts.close(), haproxy.ended]);
      await Promise.all(processes.map((server) => server.stop()));
      await registrar.stop();
      rmSync(folder, { recursive: true });
    },
  };
}
