// Installs `rserpool` as a stranger does, in an empty directory and without network, and uses it.
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { missingSshd, Sshd } from '@rserpool/testkit/sshd';
import { readReport, without } from '../surface/report.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const project = mkdtempSync(join(tmpdir(), 'rserpool-npm-'));
afterAll(() => rmSync(project, { recursive: true }));

const program = `
import { Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

async function main(): Promise<void> {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const registrars = [registrar.asapAddress];
  const greeter = { hello: ({ name }: { name: string }) => \`Hello, \${name}\` };
  const server = await serve('greeter', greeter, { methods: ['hello'], registrars, asapIn: 'worker' });
  const pool = connect<typeof greeter>('greeter', { registrars });
  const text: string = await pool.hello({ name: 'Carl' });
  console.log(text);
  // @ts-expect-error the input has no name
  void (() => pool.hello({}));
  await pool.close();
  await server.drain();
  await registrar.stop();
}
void main();
`;

function run(
  command: string,
  args: readonly string[],
  cwd = project,
): { code: number | null; output: string } {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: 'utf8' });
  return { code: status, output: `${stdout}${stderr}`.trim() };
}

/** A client warns if it needs over 1.5 s to connect. Under root, other test files run in parallel, so the program gets priority over them. */
function runGreeter(file: string): ReturnType<typeof run> {
  return process.getuid?.() === 0
    ? run('nice', ['-n', '-15', process.execPath, file])
    : run(process.execPath, [file]);
}

beforeAll(() => {
  writeFileSync(join(project, 'package.json'), '{}');
  const packed = run('npm', ['pack', join(root, 'dist/npm/rserpool')]);
  expect(packed.code, packed.output).toBe(0);
  const installed = run('npm', ['install', '--offline', './rserpool-1.0.0.tgz']);
  expect(installed.code, installed.output).toBe(0);
});

test('it needs no other package, and has no leftovers', () => {
  expect(readdirSync(join(project, 'node_modules')).sort()).toEqual([
    '.bin',
    '.package-lock.json',
    'rserpool',
  ]);
  const files = readdirSync(join(project, 'node_modules/rserpool'), { recursive: true }).map(String);
  expect(files).toEqual(expect.arrayContaining(['LICENSE', 'README.md']));
  expect(files.filter((file) => /tsbuildinfo|\.map$|(?<!\.d)\.ts$/.test(file))).toEqual([]);
});

test.each(['rserpool', 'sctp', 'opentelemetry'])(
  'the README of %s links to no file of the repository',
  (name) => {
    const page = readFileSync(join(root, 'dist/npm', name, 'README.md'), 'utf8');
    expect(page).toContain('docs/');
    expect(page.match(/\]\((?!https:|#)[^)]*\)/g)).toBeNull();
  },
);

test.each([
  ['require', 'program.cts', 'program.cjs', ['--module', 'nodenext']],
  ['node16', 'older.cts', 'older.cjs', ['--module', 'node16']],
  [
    'node10',
    'oldest.ts',
    'oldest.js',
    ['--module', 'commonjs', '--moduleResolution', 'node10', '--ignoreDeprecations', '6.0'],
  ],
  ['a bundler', 'bundled.mts', 'bundled.mjs', ['--module', 'esnext', '--moduleResolution', 'bundler']],
])('strict types, and a program that works: %s', (_how, source, built, options) => {
  const subpaths = `export { PoolAgent } from 'rserpool/agent';
    export { handler } from 'rserpool/rpc/handler';
    export { unfinished } from 'rserpool/rpc/browser'; export { testPool } from 'rserpool/rpc/testing';`;
  writeFileSync(join(project, source), program + subpaths);
  expect(compile(source, options)).toEqual({ code: 0, output: '' });
  expect(runGreeter(built)).toEqual({ code: 0, output: 'Hello, Carl' });
});

test('import and require share their types, with what a program adds to them', () => {
  writeFileSync(
    join(project, 'required.cts'),
    `import { PoolUser } from 'rserpool';
    import type { Call } from 'rserpool/rpc';
    export { simulate } from 'rserpool/simulator';
    declare module 'rserpool/rpc' { interface Call { tenant: string } }
    export const make = () => new PoolUser();
    export const who = (call: Call): string => call.user + call.tenant + call.key;`,
  );
  writeFileSync(
    join(project, 'imported.mts'),
    `import type { PoolUser } from 'rserpool';
    import { type Call, connect, serve } from 'rserpool/rpc';
    import { make, simulate } from './required.cjs';
    declare module 'rserpool/rpc' { interface Call { user: string } }
    export const user = (): PoolUser => make();
    export const start = () => serve('a', { who: (_: null, call: Call) => call.user + call.tenant + call.key }, { methods: ['who'], around: (call, next) => ((call.user = call.tenant), next()) });
    export const pool = () => connect<{ who(): string }>('a');
    console.log(typeof simulate);`,
  );
  writeFileSync(
    join(project, 'indirect.mts'),
    `import { pool, user } from './imported.mjs'; export const both = () => [pool(), user()] as const;`,
  );
  expect(compile('indirect.mts', ['--module', 'nodenext', '--declaration', '--skipLibCheck'])).toEqual({
    code: 0,
    output: '',
  });
  expect(run(process.execPath, ['indirect.mjs'])).toEqual({ code: 0, output: 'function' });
});

test('strict types, and a program that works: import, with @rserpool/opentelemetry', () => {
  const packed = run('npm', ['pack', '--silent', join(root, 'dist/npm/opentelemetry')]).output;
  const installed = join(project, 'node_modules/@rserpool/opentelemetry');
  mkdirSync(installed, { recursive: true });
  run('tar', ['-xzf', packed, '-C', installed, '--strip-components=1']);
  const api = 'node_modules/@opentelemetry/api'; // what a user's SDK brings
  cpSync(join(root, api), join(project, api), { recursive: true });
  const hooked = program.replaceAll(/registrars(?=,| })/g, 'registrars, around: telemetry');
  writeFileSync(
    join(project, 'program.mts'),
    `import { telemetry } from '@rserpool/opentelemetry';\n${hooked}`,
  );
  expect(compile('program.mts', ['--module', 'nodenext'])).toEqual({ code: 0, output: '' });
  expect(runGreeter('program.mjs')).toEqual({ code: 0, output: 'Hello, Carl' });
});

test('it has the promised exports, and nothing of rserpool/internal', () => {
  const promised = without(readReport('promised.txt'), readReport('withdrawn.txt'));
  const namesOf = (owner: string) => promised.flatMap(([each, name]) => (each === owner ? name : []));
  const lines = ['rserpool', 'rserpool/agent', 'rserpool/rpc/testing'].map((entry) => {
    const values = namesOf(`${entry} values`);
    const types = namesOf(`${entry} types`).filter((name) => !values.includes(name));
    return `export { ${[...values, ...types.map((name) => `type ${name}`)].join(', ')} } from '${entry}';`;
  });
  expect(lines[0]).toContain('PoolUser');
  const internal = `// @ts-expect-error it is not packed
    await import('rserpool/internal').catch(({ code }) => console.log(code));`;
  writeFileSync(join(project, 'exports.mts'), [...lines, internal].join('\n'));
  expect(compile('exports.mts', ['--module', 'nodenext', '--skipLibCheck'])).toEqual({ code: 0, output: '' });
  expect(run(process.execPath, ['exports.mjs'])).toEqual({
    code: 0,
    output: 'ERR_PACKAGE_PATH_NOT_EXPORTED',
  });
});

test("a page compiles against 'rserpool/rpc/browser' without Node's types", () => {
  const page = `import { CallError, connect } from 'rserpool/rpc/browser';
    declare class Cart { add(sku: string): Date; lines(): AsyncGenerator<bigint> }
    const carts = connect<typeof Cart>('/api/carts');
    export async function use(): Promise<[Date, string]> {
      const cart = carts.session({ storage: localStorage });
      for await (const line of cart.lines()) console.log(line + 1n);
      // @ts-expect-error the input is a text
      await cart.add(1);
      return [await cart.add('tea'), await cart.save()];
    }
    console.log(new CallError('sold-out', '').code);`;
  writeFileSync(join(project, 'page.mts'), page);
  const compilerOptions = { strict: true, module: 'nodenext', lib: ['es2022', 'dom'], types: [] };
  writeFileSync(join(project, 'page.json'), JSON.stringify({ compilerOptions, files: ['page.mts'] }));
  const tsc = join(root, 'node_modules/typescript-native/bin/tsc');
  expect(run(process.execPath, [tsc, '-p', 'page.json'])).toEqual({ code: 0, output: '' });
  expect(run(process.execPath, ['page.mjs'])).toEqual({ code: 0, output: 'sold-out' });
});

test('the manual lists and drains servers from a program, with import and with require', () => {
  const manual = readFileSync(join(root, 'docs/operations/draining.md'), 'utf8');
  const [, imports = '', steps = ''] =
    /```js\n(import .*operations';).*\n\nconst options = .*([^`]*)```/.exec(manual) ?? [];
  const source = `${imports}
    import { Registrar, RSerPoolError, silent } from 'rserpool';
    import { serve } from 'rserpool/rpc';
    import { makeCredentials } from 'rserpool/operations';
    async function main(): Promise<void> {
      await makeCredentials('keys');
      const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', credential: 'keys/registrar' });
      const common = { registrars: [registrar.asapAddress], credential: 'keys/server', log: silent };
      const servers = await Promise.all(
        [1, 2].map((elementId) => serve('orders', { add: () => 0 }, { ...common, methods: ['add'], elementId, labels: { host: 'web-' + elementId } })),
      );
      const options = { registrars: [registrar.enrpAddress], credential: 'keys/operator' };
      ${steps}
      await drainServers({ ...options, pool: 'orders' }).catch((error) => console.log(RSerPoolError.prototype.isPrototypeOf(error)));
      await Promise.all(servers.map((server) => server.drain()));
      await registrar.stop();
    }
    void main();`;
  const files = ['operate.mts', 'operate.cts'];
  for (const file of files) writeFileSync(join(project, file), source);
  const compilerOptions = {
    strict: true,
    module: 'nodenext',
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  writeFileSync(join(project, 'operate.json'), JSON.stringify({ compilerOptions, files }));
  const tsc = join(root, 'node_modules/typescript-native/bin/tsc');
  expect(run(process.execPath, [tsc, '-p', 'operate.json'])).toEqual({ code: 0, output: '' });
  // Without the option, Node would take the ES module for `require` too.
  for (const file of ['operate.mjs', 'operate.cjs'])
    expect(
      run(
        process.execPath,
        ['--no-experimental-require-module', join(project, file)],
        mkdtempSync(join(project, 'site-')),
      ),
    ).toEqual({
      code: 0,
      output: 'web-1 serving\nweb-2 serving\nno call runs on web-1\ntrue',
    });
});

/** Strictly, also the declarations of packages. */
function compile(source: string, options: readonly string[]): ReturnType<typeof run> {
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')];
  const strict = [
    '--strict',
    '--exactOptionalPropertyTypes',
    '--skipLibCheck',
    'false',
    '--skipDefaultLibCheck', // only TypeScript's own lib.*.d.ts
    '--target',
    'es2023',
  ];
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  return run(process.execPath, [compiler, ...strict, ...options, ...types, source]);
}

test('the command finds its parts', () => {
  expect(run('npx', ['--no-install', 'rserpool', '--version']).output).toContain('rserpool 1.0.0 (');
  expect(run('npx', ['rserpool', 'wireshark', '--folder', 'shark']).code).toBe(0);
  expect(readdirSync(join(project, 'shark/plugins'))).toEqual(['rserpool.lua']);
});

test('simulations need no other package, in threads and in a pool; only their plots need vega', async () => {
  onTestFinished(endAll);
  const program = join(project, 'node_modules/rserpool/bin/rserpool.js');
  const sim = (line: string) => run(process.execPath, [program, 'sim', ...line.split(' ')]);
  const study = 'run --vary users=10,20 --set measuredMs=60000 --repetitions 1 --workers 2 --output';
  const filesOf = (folder: string) => readdirSync(join(project, folder)).sort();
  const rowsOf = (folder: string) =>
    readFileSync(join(project, folder, 'study.tsv'), 'utf8').match(/^least-used.*/gm);
  expect(sim('list')).toMatchObject({ code: 0, output: expect.stringContaining('planetlab') as unknown });

  const plain = sim(`${study} threads`);
  expect(plain.code, plain.output).toBe(0);
  expect(plain.output.match(/npm install.*/g)).toEqual(['npm install vega@6 vega-lite@6']);
  expect(filesOf('threads')).toEqual(['runs.jsonl', 'study.tsv']);
  expect(rowsOf('threads')).toHaveLength(2);

  writeFileSync(join(project, 'traffic.csv'), 'arrivalMs,sizeMs\n0,50\n400,20\n1500,30\n');
  const replay = sim('run --workload traffic.csv --requests --repetitions 1 --output replay');
  expect(replay.output.match(/npm install/g), replay.output).toHaveLength(1);
  expect(filesOf('replay')).toEqual(['runs.jsonl', 'study-requests.tsv', 'study.tsv']);

  const start = (line: string) => new CliProcess([...line.split(' '), '--json'], { program }).event('ready');
  const { asap } = await start('registrar --asap 127.0.0.1:0 --enrp 127.0.0.1:0');
  await start(`serve scripting --registrar ${String(asap)}`);
  const inPool = sim(`${study} pool --pool ScriptingPool --registrar ${String(asap)}`);
  expect(inPool.code, inPool.output).toBe(0);
  expect(rowsOf('pool')).toEqual(rowsOf('threads'));

  const links = ['vega', 'vega-lite'].map((name) => join('node_modules', name));
  for (const link of links) symlinkSync(join(root, link), join(project, link), 'junction');
  const drawn = sim(`${study} threads`);
  for (const link of links) rmSync(join(project, link));
  expect(drawn.output).toContain('newly made: 0');
  expect(drawn.output).not.toContain('npm install');
  expect(filesOf('threads')).toEqual(['runs.jsonl', 'study.svg', 'study.tsv']);

  // A plot of other numbers must not stand beside the table.
  expect(sim(`${study} threads --set lanDelayMs=1`).code).toBe(0);
  expect(filesOf('threads')).toEqual(['runs.jsonl', 'study.svg.old', 'study.tsv']);
});

test('a custom policy is compared with least used, and the same file then selects in a real pool', async () => {
  const policy = join(project, 'mine.mjs');
  cpSync(join(root, 'examples/03-own-policy/shortest-delay.mjs'), policy);
  const vary =
    '--vary policy=least-used,./mine.mjs --set capacities=fast-servers:2:4 --set targetUtilization=0.3';
  const study = run('npx', `rserpool sim run ${vary} --repetitions 3 --json`.split(' '));
  const { points } = JSON.parse(study.output.split('\n')[0] ?? '') as {
    points: [unknown, { differences: { speed: { mean: number; halfWidth: number } } }];
  };
  const { mean, halfWidth } = points[1].differences.speed;
  expect(mean - halfWidth).toBeGreaterThan(0);

  const script = `
    import { estimateOf, runExperiment, simulate, studyOf } from 'rserpool/simulator';
    const scenario = { policy: './mine.mjs', measuredMs: 600_000 } as const;
    const { points: [point] } = await runExperiment(studyOf('mine', { scenario }), { repetitions: 1 });
    const { default: policy } = await import(String(scenario.policy));
    console.log(point && estimateOf('speed', point).mean === 100 * simulate({ ...scenario, policy }, 1).handlingSpeed);`;
  writeFileSync(join(project, 'study.mts'), script);
  expect(compile('study.mts', ['--module', 'nodenext', '--skipLibCheck'])).toEqual({ code: 0, output: '' });
  expect(run(process.execPath, ['study.mjs'])).toEqual({ code: 0, output: 'true' });

  onTestFinished(endAll);
  const program = join(project, 'node_modules/rserpool/bin/rserpool.js');
  const start = (line: string) =>
    new CliProcess([...line.split(' '), '--json', '--policy-module', policy], { program });
  const { asap } = await start('registrar --asap 127.0.0.1:0 --enrp 127.0.0.1:0').event('ready');
  const pool = `calcapp --registrar ${String(asap)}`;
  await Promise.all(
    [1, 3, 2].map((id) => start(`serve ${pool} --id ${id} --capacity 1e${3 * id}`).event('ready')),
  );
  const jobs = run(process.execPath, [
    program,
    ...`${pool} --count 3 --size 1000 --interval 500ms --constant --json`.split(' '),
  ]);
  expect(jobs.output.match(/"elementIds":\[\d+\]/g), jobs.output).toEqual(Array(3).fill('"elementIds":[3]'));
});

test.skipIf(lacks(whyNoNetworks(), missingSshd(), missingProgram('povray', 'nft')))(
  'one command renders a film on two hosts that admit only SSH, while one of them is killed',
  async () => {
    const lan = new Lan({ insecure: false });
    onTestFinished(() => lan.close());
    const film = join(project, 'film');
    cpSync(join(root, 'examples/05-run/scene.pov'), join(film, 'scene.pov'));
    const onlySsh = 'type filter hook input priority 0; policy drop; tcp dport 22 accept;';
    const startHost = async (name: string, number: number, PATH: string): Promise<Sshd> => {
      const machine = lan.machine(number);
      machine.exec('nft', `table inet wall { chain input { ${onlySsh} }; }`);
      const sshd = await Sshd.start({ name, machine, variables: { PATH } });
      onTestFinished(() => sshd.stop());
      writeFileSync(join(film, 'ssh_config'), readFileSync(sshd.configFile), { flag: 'a' });
      return sshd;
    };
    // The doomed host leaves half a picture, and says so. The other waits for that, so that it cannot do all alone.
    const usual = `${dirname(process.execPath)}:/usr/bin:/bin`;
    const withPovray = (name: string, script: string): string => {
      mkdirSync(join(film, name));
      writeFileSync(join(film, name, 'povray'), `#!/bin/sh\nPATH=${usual}\n${script}\n`, { mode: 0o755 });
      return `${join(film, name)}:${usual}`;
    };
    const half = `povray "$@"; truncate -s 99 frame*.png; touch ${film}/half; sleep 600`;
    const patient = `until [ -e ${film}/half ]; do sleep 0.1; done; exec povray "$@"`;
    const doomed = await startHost('doomed', 2, withPovray('doomed', half));
    await startHost('sound', 3, withPovray('sound', patient));
    const laptop = lan.machine(1);
    const client = new CliProcess(
      [
        ...['run', '--ssh', 'ssh -F ssh_config', '-S', '2/doomed,2/sound', '--basefile', 'scene.pov'],
        ...['--return', 'frame{}.png', 'povray +Iscene.pov +Oframe.png +W32 +H20 -D +KFI1 +KFF4 +SF{} +EF{}'],
        ...[':::', '1', '2', '3', '4'],
      ],
      { program: join(project, 'node_modules/.bin/rserpool'), within: [...laptop.within, 'env', '-C', film] },
    );
    await expect.poll(() => readdirSync(film), { timeout: 120_000 }).toContain('half');
    await doomed.crash();
    const { code, stderr } = await client.end();
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('lost its machine doomed');
    for (const frame of [1, 2, 3, 4])
      expect(readFileSync(join(film, `frame${frame}.png`), 'latin1')).toMatch(/^.PNG.*IEND.{4}$/s);
  },
);
