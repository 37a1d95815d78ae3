import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';

const root = mkdtempSync(join(tmpdir(), 'rserpool-own-policy-'));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(endAll);

function write(name: string, text: string): string {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const example = readFileSync(
  new URL('../../../../examples/03-own-policy/choices.mjs', import.meta.url),
  'utf8',
);
const variant = (name: string, from: string, to: string, head = ''): string =>
  write(name, head + example.replace(from, to));

async function sim(folder: string, policies: readonly string[], ...more: string[]) {
  const small = '--set elements=4 --set users=20 --set measuredMs=600000 --repetitions 1 --json'.split(' ');
  const output = join(root, folder);
  const end = await runCli([
    'sim',
    'run',
    ...small,
    '--vary',
    `policy=${policies.join()}`,
    '--output',
    output,
    ...more,
  ]);
  const [figure, summary] = end.stdout.split('\n').map((line) => JSON.parse(line) as unknown);
  const { points } = figure as { points: { failure?: string; estimates: { speed: { mean: number } } }[] };
  const read = (file: string): string => readFileSync(join(output, file), 'utf8');
  return { ...end, points, speeds: points.map(({ estimates }) => estimates.speed.mean), summary, read };
}

// A package that counts its users: a run that shared it with an earlier one would have more choices.
write('node_modules/counter/package.json', '{ "dependencies": { "one": "1" } }');
write('node_modules/counter/index.js', "let count = 0; exports.next = () => (count += require('one'));");
write('node_modules/one/package.json', '{}');
write('node_modules/one/index.js', 'module.exports = 1;');
const counting = variant(
  'counting.mjs',
  'length: choices',
  'length: choices * factor',
  "import { next } from 'counter'; const factor = next();",
);

test('each run has its parameters and fresh modules, and a changed input makes runs anew', async () => {
  const policies = [`${counting}:choices=1`, `${counting}:choices=2`];
  const first = await sim('input', policies, '--workers', '1');
  expect([first.code, first.stderr]).toEqual([0, '']);
  expect(first.speeds[0]).toBeLessThan(first.speeds[1] ?? 0);
  write('node_modules/one/index.js', 'module.exports = 2;');
  const second = await sim('input', policies.slice(0, 1));
  write('node_modules/one/index.js', 'module.exports = 1;');
  expect([second.code, second.speeds]).toEqual([0, [first.speeds[1]]]);
  expect(second.stderr).toContain('choices=1: stored runs give other results now');
  expect(second.read('runs.jsonl').trimEnd().split('\n')).toHaveLength(3);
});

test('in a pool, a policy has its parameters and packages, and a failure marks only its point', async () => {
  const { asap } = await startRegistrar();
  await new CliProcess(['serve', 'scripting', '--registrar', asap, '--jobs', '2', '--json']).event('ready');
  const policies = [`${counting}:choices=1`, `${counting}:choices=0`];
  const { code, points } = await sim('pool', policies, '--pool', 'ScriptingPool', '--registrar', asap);
  // A run that gave other results than here would have a failure, too.
  expect([code, points.map(({ failure }) => failure)]).toEqual([
    1,
    [undefined, expect.stringMatching(/empty array.*counting.mjs:\d+$/)],
  ]);
});

test('a run that throws fails its own point, and is not stored', async () => {
  const throwing = variant('throwing.mjs', 'const drawn =', 'members[9].slip; const drawn =');
  const rejecting = variant('rejecting.mjs', 'update() {}', "async update() { throw new Error('late'); }");
  const line = example.split('\n').findIndex((each) => each.includes('const drawn =')) + 1;
  const { code, stderr, points, summary, read } = await sim(
    'failing',
    [throwing, rejecting, 'random'],
    '--repetitions',
    '2',
  );
  expect([code, summary]).toEqual([1, { event: 'summary', runs: 6, made: 2 }]);
  expect(points.map(({ failure }) => failure)).toEqual([
    expect.stringMatching(new RegExp(`'slip'\\), at .*throwing.mjs:${line}$`)),
    expect.stringMatching(/^late, at .*rejecting.mjs:\d+$/),
    undefined,
  ]);
  expect(stderr).toContain('at Object.select (');
  expect(read('runs.jsonl')).not.toContain('.mjs');
  expect(read('study.tsv').match(/\t\w+$/gm)).toEqual(['\tpointFailed', '\t1', '\t1', '\t0', '\t0']);
  expect(read('study.svg')).toContain('FAILED');
});

test("a policy that sets one of Node's timers is named once", async () => {
  const timed = variant(
    'timed.mjs',
    'const members =',
    'setInterval(() => {}, 1000).unref(); const members =',
  );
  const { code, stderr } = await sim('timed', [timed], '--repetitions', '2');
  expect([code, stderr.match(/timed.mjs calls setTimeout/g)?.length]).toEqual([0, 1]);
});

test('a run that loops for ever is named, and the other points finish', async () => {
  const looping = variant('looping.mjs', 'const drawn =', 'for (;;); const drawn =');
  const { code, stderr, summary } = await sim('looping', [looping, 'random'], '--stall-timeout', '1s');
  expect([code, summary]).toEqual([1, { event: 'summary', runs: 2, made: 1 }]);
  expect(stderr).toMatch(/looping.mjs.* with seed 1 has failed: virtual time has stood still for 1 s/);
});
