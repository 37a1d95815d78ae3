// Both ways of installing that the README names, each into an empty project. It needs npm's registry, and installs the last commit and the tarball of `npm run pack`.
import { execFile } from 'node:child_process';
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
const typedOrder =
  /class Order \{[\s\S]*?\n\}/.exec(readFileSync(join(root, 'README.md'), 'utf8'))?.[0] ?? '';
const order = transformSync(typedOrder, { loader: 'ts' }).code;
const command = 'node_modules/.bin/rserpool';

const files = {
  'package.json': '{}',
  'server.mjs': `
    import { serve } from 'rserpool';
    ${order}
    await serve('orders', Order);
    console.log('ready');`,
  'client.mjs': `
    import { createInterface } from 'node:readline';
    import { connect } from 'rserpool';
    const order = connect('orders').session();
    for await (const line of createInterface(process.stdin))
      console.log(String(await order.add({ apples: Number(line) })));`,
  'typed.mts': `
    import { connect, type Call } from 'rserpool';
    declare function charge(cents: number, key: string): Promise<number>;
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

/** The README's order in separate processes. Its server is killed after each call. */
async function totalsOfOrder(cwd: string, node: string): Promise<string[]> {
  const env: NodeJS.ProcessEnv = { ...process.env, RSERPOOL_LOG_LEVEL: 'warn' };
  const start = (...args: string[]): Subprocess => {
    const child = new Subprocess([node, ...args], { cwd, env, stderr: 'inherit' });
    onTestFinished(() => child.kill('SIGKILL'));
    return child;
  };
  const registrar = start(command, 'registrar', '--asap=127.0.0.1:0', '--enrp=127.0.0.1:0');
  env['RSERPOOL_REGISTRAR'] = /sctp:[/\d.:]+/.exec(await registrar.stdout.take())?.[0];
  const client = start('client.mjs');
  const totals = [];
  for (const apples of [2, 3, 5]) {
    const server = start('server.mjs');
    await server.stdout.take();
    await client.write(`${apples}\n`);
    totals.push(await client.stdout.take());
    await server.stop('SIGKILL');
  }
  return totals;
}

beforeAll(async () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  await install(folder, 'jest@30.5.2');
}, 300_000);

describe.each([
  ['tarball', join(root, 'dist/npm/rserpool-0.5.0.tgz')],
  ['git', `git+${pathToFileURL(root).href}`],
])('installed from %s', (name, source) => {
  const project = join(folder, name);
  beforeAll(async () => {
    mkdirSync(project);
    for (const [file, text] of Object.entries(files)) writeFileSync(join(project, file), text);
    await install(project, source);
  }, 400_000);

  test('an order survives killed servers', async () => {
    expect(await totalsOfOrder(project, process.execPath)).toEqual(['2', '5', '10']);
  });

  const noLts = nodeLts === '' ? 'NODE_LTS does not name the program of the current Node LTS' : undefined;
  test.skipIf(lacks(noLts))('also on the current Node LTS', async () => {
    expect(await totalsOfOrder(project, nodeLts)).toEqual(['2', '5', '10']);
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
