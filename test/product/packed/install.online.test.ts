// Follows the guide with both ways of installing and two versions of npm, each in an empty project. It needs npm's registry, and installs the last commit and the tarball of `npm run pack`.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { blocksOf, guideParts, readPage } from '../manual/page-blocks.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'rserpool-install-'));
afterAll(() => rmSync(folder, { recursive: true }));

const typedOrder = `class Order {
  apples = 0;
  add({ apples }: { apples: number }) { return (this.apples += apples); }
}`;
const order = transformSync(typedOrder, { loader: 'ts' }).code;
const command = 'node_modules/.bin/rserpool';

/** A CommonJS package in a subfolder of the guide's project. */
const commonJsFiles = {
  'package.json': '{}',
  'typed.mts': `
    import { connect } from 'rserpool/rpc';
    ${typedOrder}
    // @ts-expect-error apples are counted in numbers
    await connect<typeof Order>('orders').session().add({ apples: 'two' });`,
  'order.test.js': `
    const { Registrar, connect, serve } = require('rserpool/rpc');
    ${order}
    test('an order survives its server', async () => {
      const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
      const registrars = [registrar.asapAddress];
      const options = { methods: ['add'], key: '5a'.repeat(32), registrars };
      const first = await serve('orders', Order, options);
      const orders = connect('orders', { registrars });
      const order = orders.session();
      await order.add({ apples: 2 });
      await first.abort();
      const second = await serve('orders', Order, options);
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

const latestNpmFolder = join(folder, 'latest-npm');
const pathWith = {
  "Node's npm": process.env['PATH'],
  'the latest npm': [join(latestNpmFolder, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
};

/** Saves the guide's files, and runs its commands as printed, with `source` in place of the tarball. */
async function setUp(cwd: string, source: string, npm: keyof typeof pathWith): Promise<void> {
  const env = { ...process.env, PATH: pathWith[npm] };
  for (const { language, code, file } of blocksOf(guideParts().setup)) {
    if (file !== undefined) writeFileSync(join(cwd, file), code);
    else if (language === 'sh')
      await promisify(execFile)('bash', ['-ec', code.replace(/CLONE\S+/, source)], { cwd, env });
  }
}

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
  env['RSERPOOL_REGISTRAR'] = /tcp:[/\d.:]+/.exec(await registrar.stdout.take())?.[0];
  return start;
}

/** What the guide's client prints, if its server is killed after the first call. */
async function countApples(cwd: string, node: string, extension: 'js' | 'ts'): Promise<string[]> {
  const start = await startSite(cwd, node);
  const server = start(`server.${extension}`);
  await server.stdout.take();
  const client = start(`client.${extension}`);
  const lines = [await client.stdout.take()];
  client.kill('SIGSTOP'); // so that it cannot finish first
  await start(`server.${extension}`).stdout.take();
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
  await run(folder, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', 'jest@30.5.2');
  await run(folder, 'npm', 'install', '--prefix', latestNpmFolder, '--no-audit', '--no-fund', 'npm@latest');
}, 300_000);

const installCommand = /npm install CLONE\/(\S+\.tgz)/;
const tarball = join(root, installCommand.exec(readPage('README.md'))?.[1] ?? '');
const gitSetting = /`(allow-git=\w+)`/.exec(guideParts().setup)?.[1];

test('the README and the guide install the same tarball', () => {
  expect(join(root, installCommand.exec(guideParts().setup)?.[1] ?? 'none')).toBe(tarball);
});

describe.each([
  ['the tarball', "Node's npm", tarball, ''],
  ['the tarball', 'the latest npm', tarball, ''],
  ['git', 'the latest npm', `git+${pathToFileURL(root).href}`, `${gitSetting}\n`],
] as const)('installed from %s with %s', (name, npm, source, npmrc) => {
  const project = join(folder, `${name} ${npm}`.replaceAll(/\W/g, '-'));
  const commonJs = join(project, 'commonjs');
  beforeAll(async () => {
    mkdirSync(project);
    writeFileSync(join(project, '.npmrc'), npmrc);
    await setUp(project, source, npm);
    mkdirSync(commonJs);
    for (const [file, text] of Object.entries(commonJsFiles)) writeFileSync(join(commonJs, file), text);
  }, 1_200_000); // only ends a hang: an install from git builds the package, while the slow tests use most of the CPU

  test("the guide's basket survives a killed server", async () => {
    expectFailover(await countApples(project, process.execPath, 'js'));
  });

  test("the guide's client does not compile with a wrong input", async () => {
    const client = readFileSync(join(project, 'client.ts'), 'utf8');
    writeFileSync(join(project, 'wrong.ts'), client.replace('apples: 1', "apples: 'two'"));
    onTestFinished(() => rmSync(join(project, 'wrong.ts')));
    await expect(run(project, 'npx', 'tsc', '--noEmit')).rejects.toMatchObject({
      stdout: expect.stringMatching(/^wrong\.ts.*'string' is not assignable to type 'number'/) as string,
    });
  });

  test('the resumable stream copies a file', async () => {
    for (const { code, file } of blocksOf(readPage('docs/rpc/streams.md')))
      if (file !== undefined) writeFileSync(join(project, file), code);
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

  test('Node runs the .ts files', async () => {
    expectFailover(await countApples(project, process.execPath, 'ts'));
  });

  test('the types know the class', async () => {
    const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
    const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
    const options = ['--ignoreConfig', '--strict', '--noEmit', '--module', 'nodenext', ...types];
    expect(await run(commonJs, process.execPath, compiler, ...options, 'typed.mts')).toBe('');
  });

  test('Jest needs no configuration', async () => {
    expect(await run(commonJs, join(folder, 'node_modules/.bin/jest'), '--no-color')).toContain('1 passed');
  });

  test('the demo runs', async () => {
    expect(await run(project, 'npx', 'rserpool', 'demo', '--duration', '5s')).toMatch(/lost/);
  });
});
