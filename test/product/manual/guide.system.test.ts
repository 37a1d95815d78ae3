// Follows the guide, and the pages that use its project: saves the programs, runs the commands, compares the output.
// TEST_RUNTIME is a command to use in place of `node`.
import { execFileSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  createReadStream,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { copyPackedPackages } from '../../support/packed-library.ts';
import { blocksOf, guideParts, readPage } from './page-blocks.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const guide = guideParts();
const otherPages = [
  'docs/operations/first-deployment.md',
  'docs/operations/security.md',
  'docs/rpc/streams.md',
  'packages/rserpool/README.md',
];
const pages = [
  { page: 'docs/rpc/guide.md', text: guide.usage },
  ...otherPages.map((page) => ({ page, text: readPage(page) })),
];
const runtime = process.env['TEST_RUNTIME'] ?? 'node';
/** Runs the commands that name no machine. */
const workstation = '10.0.0.9';
/** Any operation prints this once it has waited for 1.5 s, which on a busy machine it may. The command logs it as JSON. */
const waitingNotice = /^(rserpool: |\{"level":).*; still trying.*\n/gm;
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
/** Stands in for the reader's clone, and has only the tarball. */
let clone = '';
const machines = new Map<string, Machine>();
let lan: Lan;

describe.skipIf(lacks(whyNoNetworks()))('a reader who follows the instructions', () => {
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'rserpool-guide-'));
    clone = mkdtempSync(join(tmpdir(), 'rserpool-clone-'));
    lan = new Lan({ insecure: false });
    packTarball();
    await follow(guide.setup);
  }, limitMs);

  afterAll(async () => {
    await endAll();
    await lan.close();
    for (const folder of [directory, clone]) rmSync(folder, { recursive: true });
  });

  test.each(pages)('$page', { timeout: limitMs }, async ({ text }) => {
    await endAll();
    exported.clear();
    rmSync(join(directory, 'keys'), { recursive: true, force: true });
    expect(text).toContain('```sh\n');
    await follow(text);
  });
});

async function follow(text: string): Promise<void> {
  let output = '';
  for (const { language, code, file } of blocksOf(text)) {
    if (file !== undefined) writeFileSync(join(directory, file), code);
    else if (language === 'sh') {
      for (const command of code.trim().split('\n')) output = await run(command);
    } else if (language === 'text') expect(shape(output)).toBe(shape(code));
  }
}

function packTarball(): void {
  const packages = join(clone, 'dist/npm');
  copyPackedPackages(packages);
  execFileSync('npm', ['pack', '--silent', './rserpool'], { cwd: packages });
}

/** The machines cannot reach npm's registry, so they get this repository's copies. test/product/packed/install.online.test.ts installs the current ones. */
function linkTypeScript(): void {
  const links = { '.bin/tsc': 'typescript-native/bin/tsc', '@types/node': '@types/node' };
  mkdirSync(join(directory, 'node_modules/@types'));
  for (const [link, target] of Object.entries(links))
    symlinkSync(join(root, 'node_modules', target), join(directory, 'node_modules', link));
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
  const line = command
    .replace(/^npx /, 'node_modules/.bin/')
    .replace(/^npm install CLONE/, `npm install --offline --no-audit --no-fund ${clone}`)
    .replace(/\bnode (?=\S+\.m?js)/, `${runtime} `);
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
  if (command === 'npm install --save-dev typescript @types/node') {
    linkTypeScript();
    return '';
  }
  const isServer = /server\.m?js/.test(command);
  const isClient = /client\.m?js/.test(command);
  const isDownload = command.includes('download.mjs');
  if (isServer) serverCommand = command;
  // A pipe holds the download back until its servers are replaced.
  if (isDownload) execFileSync('mkfifo', [join(directory, 'copy.bin')]);
  const program = start(command);
  if (isServer || command.includes('rserpool registrar')) {
    await until(() => expect(program.output).toMatch(/ ready: |^serving /m));
    if (isServer) servers.push(program);
    return '';
  }
  if (isClient) await countApples(program);
  if (isDownload) await download(program);
  expect(await program.ended, `${command}: ${program.output}`).toBe(0);
  if (isClient || isDownload) servers = [];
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
