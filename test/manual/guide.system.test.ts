// Does what the guide, the page on security and the package's README show, in their order: saves the programs, runs the commands, compares the output.
// TEST_RUNTIME is a command to use in place of `node`.
import { execFileSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';

const root = fileURLToPath(new URL('../..', import.meta.url));
const pages = ['packages/rserpool/README.md', 'docs/rpc/guide.md', 'docs/operations/security.md'];
const runtime = process.env['TEST_RUNTIME'] ?? 'node';
/** Runs the commands that name no machine. */
const workstation = '10.0.0.9';
/** Any operation prints this once it has waited for 1.5 s, which on a busy machine it may. */
const waitingNotice = /^rserpool: .*; still trying.*\n/gm;
/** Only ends what hangs. */
const limitMs = 480_000;

interface Program {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  output: string;
}

const running: Program[] = [];
/** Those of the pool that a client will use next. */
let servers: Program[] = [];
let serverCommand = '';
const exported = new Map<string, string>();
let directory = '';
const machines = new Map<string, Machine>();
let lan: Lan;

describe.skipIf(lacks(whyNoNetworks()))('a reader who follows the instructions', () => {
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'rserpool-guide-'));
    lan = new Lan();
    installTarball();
  }, limitMs);

  afterAll(async () => {
    await endAll();
    await lan.close();
    rmSync(directory, { recursive: true });
  });

  test.each(pages)('%s', { timeout: limitMs }, async (page) => {
    await endAll();
    exported.clear();
    rmSync(join(directory, 'keys'), { recursive: true, force: true });
    const text = readFileSync(join(root, page), 'utf8');
    let output = '';
    for (const { 1: language = '', 2: code = '', index } of text.matchAll(/```(\w+)\n([\s\S]*?)```/g)) {
      if (language === 'js') {
        const names = [...text.slice(0, index).matchAll(/`([\w-]+\.mjs)`/g)];
        writeFileSync(join(directory, names.at(-1)?.[1] ?? ''), code);
      } else if (language === 'sh') {
        for (const command of code.trim().split('\n')) output = await run(command);
      } else if (language === 'text') expect(shape(output)).toBe(shape(code));
    }
  });
});

/** The reader has the packed package, and nothing else of this repository. */
function installTarball(): void {
  const packages = join(directory, 'packages');
  execFileSync(process.execPath, ['--import', 'tsx', 'scripts/npm-packages.ts', packages], { cwd: root });
  const npm = (...args: string[]): string => execFileSync('npm', args, { cwd: directory, encoding: 'utf8' });
  writeFileSync(join(directory, 'package.json'), '{}');
  const tarball = npm('pack', '--silent', join(packages, 'rserpool')).trim();
  npm('install', '--offline', '--no-audit', '--no-fund', `./${tarball}`);
  rmSync(packages, { recursive: true });
}

async function endAll(): Promise<void> {
  for (const { child } of running) child.kill('SIGKILL');
  await Promise.all(running.splice(0).map(({ ended }) => ended));
  servers = [];
}

/** The machine that a command's comment names. Each is a network namespace; all share one folder. */
function machineOf(command: string): Machine {
  const [, address = workstation] = /# on ([\d.]+)$/.exec(command) ?? [];
  const known = machines.get(address);
  if (known !== undefined) return known;
  const machine = lan.machine(machines.size + 1);
  machine.changeAddress(address);
  machines.set(address, machine);
  return machine;
}

function start(command: string): Program {
  const line = command.replace(/^npx /, 'node_modules/.bin/').replace(/\bnode /, `${runtime} `);
  const shell = `cd '${directory}' && exec 2>&1 env ${[...exported.values()].join(' ')} ${line}`;
  const child = machineOf(command).start('bash', '-c', shell);
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const program: Program = { child, ended, output: '' };
  child.stdout?.on('data', (data) => {
    program.output = (program.output + String(data)).replace(waitingNotice, '');
  });
  running.push(program);
  return program;
}

/** Registrars and servers stay; everything else ends, and well. */
async function run(command: string): Promise<string> {
  const [, verb, assignment = '', name = ''] = /^(export|unset) ((\w+).*)/.exec(command) ?? [];
  if (verb !== undefined) {
    if (verb === 'export') exported.set(name, assignment);
    else exported.delete(name);
    return '';
  }
  if (command.includes('server.mjs')) serverCommand = command;
  // A pipe holds the download back until its servers are replaced.
  if (command.includes('download.mjs')) execFileSync('mkfifo', [join(directory, 'copy.bin')]);
  const program = start(command);
  if (/rserpool registrar|server\.mjs/.test(command)) {
    await until(() => expect(program.output).toMatch(/ ready: |^serving /m));
    if (command.includes('server.mjs')) servers.push(program);
    return '';
  }
  if (command.includes('client.mjs')) await countApples(program);
  if (command.includes('download.mjs')) await download(program);
  expect(await program.ended, `${command}: ${program.output}`).toBe(0);
  if (/client\.mjs|download\.mjs/.test(command)) servers = [];
  return program.output;
}

async function countApples(client: Program): Promise<void> {
  await until(() => expect(client.output).toMatch(/^3 apples|^Hello/m));
  if (client.output.startsWith('Hello')) return;
  await replaceServersOf(client);
  await client.ended;
  expect(client.output).toMatch(/continuing at another one\n(.+\n)*50 apples\n$/);
}

async function download(client: Program): Promise<void> {
  const pipe = createReadStream(join(directory, 'copy.bin'));
  await once(pipe, 'readable');
  await replaceServersOf(client);
  const copy = await buffer(pipe);
  await client.ended;
  expect(client.output).toContain('continuing at another one');
  expect(copy.equals(readFileSync(join(directory, 'shared/big.bin')))).toBe(true);
}

/** A client that works for a while loses its server: while the client is stopped, one new server replaces all others. */
async function replaceServersOf(client: Program): Promise<void> {
  client.child.kill('SIGSTOP');
  const old = servers.splice(0);
  await run(serverCommand);
  for (const { child } of old) child.kill('SIGKILL');
  client.child.kill('SIGCONT');
}

/** Without what differs each time: numbers, and which registrar has an element. */
function shape(output: string): string {
  const lines = output.replace(/0x\w+( \(this\))?|\d+(\.\d+)?/g, '#').replace(/ +/g, ' ');
  return [...new Set(lines.trim().split('\n'))].join('\n');
}
