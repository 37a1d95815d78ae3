// Both ways of installing that the README names, each into an empty project. It needs npm's registry, and installs the last commit and the tarball of `npm run pack`.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { lacks } from '@rserpool/testkit/needs';
import { transformSync } from 'esbuild';
import { Subprocess } from '@rserpool/transport/subprocess';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'rserpool-install-'));
afterAll(() => rmSync(folder, { recursive: true }));

const nodeLts = process.env['NODE_LTS'] ?? '';
const guide = readFileSync(join(root, 'docs/rpc/guide.md'), 'utf8');
/** Each program of the guide follows its file's name. */
const guidePrograms = Object.fromEntries(
  Array.from(guide.matchAll(/```js\n(.*?)```/gs), ({ 1: code = '', index }) => [
    guide
      .slice(0, index)
      .match(/(?<=`)[\w-]+\.mjs(?=`)/g)
      ?.at(-1) ?? '',
    code,
  ]),
);
const typedOrder = `class Order {
  apples = 0;
  add({ apples }: { apples: number }) { return (this.apples += apples); }
}`;
const order = transformSync(typedOrder, { loader: 'ts' }).code;
const command = 'node_modules/.bin/rserpool';

const files = {
  'package.json': '{}',
  ...guidePrograms,
  'typed.mts': `
    import { connect } from 'rserpool';
    ${typedOrder}
    // @ts-expect-error apples are counted in numbers
    await connect<typeof Order>('orders').session().add({ apples: 'two' });`,
  'order.test.js': `
    const { Registrar, connect, serve } = require('rserpool');
    ${order}
    test('an order survives its server', async () => {
      const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
      const registrars = [registrar.asapAddress];
      const first = await serve('orders', Order, { registrars });
      const orders = connect('orders', { registrars });
      const order = orders.session();
      await order.add({ apples: 2 });
      await first.abort();
      const second = await serve('orders', Order, { registrars });
      expect(await order.add({ apples: 3 })).toBe(5);
      await orders.close();
      await second.drain();
      await registrar.stop();
    }, 60_000);`,
};

/** Rejects unless the program succeeds. */
async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(program, args, { cwd });
  return stdout + stderr;
}

const install = (cwd: string, what: string) =>
  run(cwd, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', what);

/** Starts a registrar. @returns a function that starts programs which use it */
async function startSite(cwd: string, node: string): Promise<(...args: string[]) => Subprocess> {
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    RSERPOOL_LOG_LEVEL: 'warn',
    RSERPOOL_KEY: '5a'.repeat(32),
  };
  const start = (...args: string[]): Subprocess => {
    const child = new Subprocess([node, ...args], { cwd, env, stderr: 'inherit' });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const registrar = start(command, 'registrar', '--asap=127.0.0.1:0', '--enrp=127.0.0.1:0');
  env['RSERPOOL_REGISTRAR'] = /sctp:[/\d.:]+/.exec(await registrar.stdout.take())?.[0];
  return start;
}

/** What the guide's client prints, if its server is killed after the first call. */
async function countApples(cwd: string, node: string): Promise<string[]> {
  const start = await startSite(cwd, node);
  const server = start('server.mjs');
  await server.stdout.take();
  const client = start('client.mjs');
  const lines = [await client.stdout.take()];
  client.kill('SIGSTOP'); // so that it cannot finish first
  await start('server.mjs').stdout.take();
  await server.stop('SIGKILL');
  client.kill('SIGCONT');
  while (lines.at(-1) !== '50 apples') lines.push(await client.stdout.take());
  return lines;
}

function expectFailover(lines: readonly string[]): void {
  expect(lines).toContainEqual(expect.stringContaining('continuing at another one'));
  const counts = lines.filter((line) => line.endsWith(' apples'));
  expect(counts).toEqual(Array.from({ length: 50 }, (_, index) => `${index + 1} apples`));
}

beforeAll(async () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  await install(folder, 'jest@30.5.2');
}, 300_000);

describe.each([
  ['tarball', join(root, 'dist/npm/rserpool-0.6.0.tgz')],
  ['git', `git+${pathToFileURL(root).href}`],
])('installed from %s', (name, source) => {
  const project = join(folder, name);
  beforeAll(async () => {
    mkdirSync(project);
    for (const [file, text] of Object.entries(files)) writeFileSync(join(project, file), text);
    await install(project, source);
  }, 1_200_000); // only ends a hang: an install from git builds the package, while the slow tests use most of the CPU

  test("the guide's basket survives a killed server", async () => {
    expectFailover(await countApples(project, process.execPath));
  });

  test("the guide's download copies a file", async () => {
    const bytes = randomBytes(1_000_000);
    mkdirSync(join(project, 'shared'));
    writeFileSync(join(project, 'shared/big.bin'), bytes);
    const start = await startSite(project, process.execPath);
    await start('file-server.mjs').stdout.take();
    await start('download.mjs', 'big.bin', 'copy.bin').ended;
    expect(readFileSync(join(project, 'copy.bin')).equals(bytes)).toBe(true);
  });

  test('package.json is exported', async () => {
    expect(await run(project, process.execPath, '-p', "require('rserpool/package.json').name")).toBe(
      'rserpool\n',
    );
  });

  const noLts = nodeLts === '' ? 'NODE_LTS does not name the program of the current Node LTS' : undefined;
  test.skipIf(lacks(noLts))('the basket also survives on the current Node LTS', async () => {
    expectFailover(await countApples(project, nodeLts));
  });

  test('the types know the class', async () => {
    const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
    const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
    const options = ['--strict', '--noEmit', '--module', 'nodenext', ...types];
    expect(await run(project, process.execPath, compiler, ...options, 'typed.mts')).toBe('');
  });

  test('Jest needs no configuration', async () => {
    expect(await run(project, join(folder, 'node_modules/.bin/jest'), '--no-color')).toContain('1 passed');
  });

  test('the demo runs', async () => {
    expect(await run(project, 'npx', 'rserpool', 'demo', '--duration', '5s')).toMatch(/lost/);
  });
});
