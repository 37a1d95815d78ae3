// Hosts and a working folder for each test of `rserpool run -S`.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { Sshd, type SshdOptions } from '@rserpool/testkit/sshd';
import { afterEach, beforeEach } from 'vitest';

let folder = '';
let servers: Sshd[] = [];
export const path = (name: string): string => join(folder, name);
export const read = (name: string): string => readFileSync(path(name), 'utf8');

export function useLab(): void {
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'rserpool-ssh-'));
    mkdirSync(path('begun'));
  });
  afterEach(async () => {
    await endAll();
    await Promise.all(servers.map((server) => server.stop()));
    servers = [];
    rmSync(folder, { recursive: true });
  });
}

export async function host(name: string, options: SshdOptions = {}): Promise<Sshd> {
  const server = await Sshd.start({ name, ...options, variables: { WHERE: name, ...options.variables } });
  servers.push(server);
  writeFileSync(path('config'), readFileSync(server.configFile), { flag: 'a' });
  return server;
}

/** @param variables `NAME=value` */
export const runWith = (variables: readonly string[], ...args: string[]): CliProcess =>
  new CliProcess(['run', ...args], {
    within: ['setsid', 'env', '-C', folder, `PARALLEL_SSH=ssh -F ${path('config')}`, ...variables],
  });

export const run = (...args: string[]): CliProcess => runWith([], ...args);
