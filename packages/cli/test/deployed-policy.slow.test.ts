import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from './run-here.ts';

const file = fileURLToPath(new URL('../../../examples/03-own-policy/shortest-delay.mjs', import.meta.url));
const withPolicy = ['--policy-module', file];

/** @returns the port of a web server that answers with its name */
async function startWebServer(name: string): Promise<number> {
  const server = createServer((_request, response) => response.end(name)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

test('one policy file selects among existing servers, through register, proxy and resolve', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-policy-'));
  onTestFinished(async () => {
    await endAll();
    rmSync(folder, { recursive: true });
  });
  const registrar = await startRegistrar(...withPolicy);
  const config = join(folder, 'pool.json');
  writeFileSync(config, JSON.stringify({ registrar: registrar.asap, 'policy-module': file }));
  const start = (line: string, ...more: string[]): CliProcess =>
    new CliProcess([...line.split(' '), ...more, '--config', config, '--json']);
  const sessionsFile = join(folder, 'sessions');
  writeFileSync(sessionsFile, '1\n');
  const [slowPort, fastPort] = await Promise.all([startWebServer('slow'), startWebServer('fast')]);
  start(`register Web tcp:${slowPort} --sessions-command`, 'echo 0');
  const fast = start(
    `register Web tcp:${fastPort} --capacity 2.5 --sessions-command`,
    `cat '${sessionsFile}'`,
  );
  const { address } = await start('proxy Web --mode http --listen 0').event('ready');
  const expectOnly = async (name: string): Promise<void> => {
    for (let count = 0; count < 4; count++)
      expect(await (await fetch(`http://${String(address)}/`)).text()).toBe(name);
  };

  await until(() => expectOnly('fast')); // (1 + 1) / 2.5 is less than (0 + 1) / 1
  writeFileSync(sessionsFile, '2\n');
  await until(() => expectOnly('slow'));
  expect((await runHere(['resolve', 'Web', '--config', config])).stdout).toBe(`127.0.0.1:${slowPort}`);
  writeFileSync(sessionsFile, '0\n');
  await until(() => expectOnly('fast'));
  writeFileSync(sessionsFile, 'many\n');
  expect(await fast.line('many', 'stderr')).toContain('reporting 100 sessions');
  await until(() => expectOnly('slow'));

  const gateway = new CliProcess(['gateway', 'Web', '--listen', '0', '--registrar', registrar.asap]);
  expect(await gateway.line('custom policy not loaded', 'stderr')).toContain('add --policy-module');

  // A proxy without the file would now take the servers in turn.
  registrar.process.kill('SIGTERM');
  await registrar.process.end();
  await expectOnly('slow');
});

test.each([
  ['register Web tcp:1', withPolicy, "it reads 'sessions', but register cannot count"],
  ['register Web tcp:1 --load cpu', withPolicy, 'use --sessions-command'],
  ['register Web tcp:1 --policy random', withPolicy, '--policy: cannot be combined'],
  ['register Web tcp:1 --capacity 2', [], '--capacity: needs --policy-module'],
  ['proxy Web --listen 0 --balance least-connections', withPolicy, 'would ignore it'],
  ['proxy Web --listen 0 --policy-module missing.mjs', [], 'no such file'],
  ['resolve Web', [...withPolicy, ...withPolicy], 'the name is already registered'],
])('%s fails at startup', async (line, more, text) => {
  const { code, stderr } = await runHere([...line.split(' '), ...more]);
  expect(stderr).toContain(text);
  expect(code).toBe(2);
});
