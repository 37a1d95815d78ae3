// The installed package sends the simulator's chunks to hosts that have nothing but Node.
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { lacks } from '@rserpool/testkit/needs';
import { missingSshd, Sshd } from '@rserpool/testkit/sshd';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const project = mkdtempSync(join(tmpdir(), 'rserpool-campaigns-'));
afterAll(() => rmSync(project, { recursive: true }));

const example = readFileSync(join(root, 'examples/03-own-policy/choices.mjs'), 'utf8');
const selectLine = example.split('\n').findIndex((line) => line.includes('const drawn =')) + 1;
/** Each policy imports the library, and has this statement in the line `selectLine`. */
const statements = {
  'sound.mjs': 'void RSerPoolError.name;',
  'throwing.mjs': 'members[9].slip;',
  'misusing.mjs': "new PoolUser({ registrars: 'nowhere:-1' });", // the library throws
};
const policies = Object.keys(statements).map((file) => `./${file}`);
const failures = [
  undefined,
  expect.stringMatching(new RegExp(`'slip'\\), at .*throwing\\.mjs:${selectLine}$`)),
  expect.stringMatching(new RegExp(`registrars.*, at .*misusing\\.mjs:${selectLine}$`)),
];

/** Makes the study of `sim` below. With the argument `elsewhere`, its runs are made in a folder from which the package is not visible. */
const program = `
import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Campaign, readBatch, studyOf, writeBatches } from 'rserpool/simulator';

async function runner(tasks, onOutcome) {
  const cwd = mkdtempSync(join(tmpdir(), 'rserpool-host-'));
  for (const { command, index } of writeBatches(tasks, cwd).batches)
    readBatch(execSync(command, { cwd, encoding: 'utf8' })).forEach((ending, offset) => onOutcome(index + offset, ending));
  rmSync(cwd, { recursive: true });
}
const [store, place] = process.argv.slice(2);
const study = studyOf('study', { scenario: { elements: [4], users: [20], measuredMs: 60_000 }, vary: { policy: ${JSON.stringify(policies)} } });
const campaign = new Campaign([study], { repetitions: 1, store, onFailure() {}, ...(place === 'elsewhere' && { runner }) });
const [{ points }] = await campaign.run();
console.log(JSON.stringify({ points: points.map(({ failure }) => ({ failure })) }));
console.log(JSON.stringify({ made: campaign.madeRuns }));`;

interface Ending {
  readonly failures: (string | undefined)[];
  readonly madeRuns: number;
}

async function run(...args: string[]): Promise<Ending> {
  const { stdout, stderr } = await new Promise<Record<'stdout' | 'stderr', string>>((resolve) => {
    execFile(process.execPath, args, { cwd: project }, (_, stdout, stderr) => resolve({ stdout, stderr }));
  });
  const lines = stdout.trimEnd().split('\n');
  expect(lines, stderr).toHaveLength(2);
  const [{ points }, { made }] = lines.map((line) => JSON.parse(line) as unknown) as [
    { points: { failure?: string }[] },
    { made: number },
  ];
  return { failures: points.map(({ failure }) => failure), madeRuns: made };
}

function sim(store: string, ...more: string[]): Promise<Ending> {
  const study = `--set elements=4 --set users=20 --set measuredMs=60000 --vary policy=${policies.join()}`;
  const line = `sim run ${study} --repetitions 1 --json --store ${store}`;
  return run('node_modules/rserpool/bin/rserpool.js', ...line.split(' '), ...more);
}

/** The only run of a store. */
function storedIn(store: string): object {
  const { key, results } = JSON.parse(readFileSync(join(project, store), 'utf8')) as Record<string, unknown>;
  return { key, results };
}

beforeAll(async () => {
  const npm = (...args: string[]): string => execFileSync('npm', args, { cwd: project, encoding: 'utf8' });
  writeFileSync(join(project, 'package.json'), '{}');
  npm('install', '--offline', `./${npm('pack', '--silent', join(root, 'dist/npm/rserpool')).trim()}`);
  writeFileSync(join(project, 'study.mjs'), program);
  for (const [file, statement] of Object.entries(statements)) {
    const policy = example.replace('const drawn =', `${statement} const drawn =`);
    writeFileSync(join(project, file), `import { PoolUser, RSerPoolError } from 'rserpool'; ${policy}`);
  }
  await sim('local.jsonl');
});

test('the command and rserpool/simulator use the same stored runs, and blame a policy at its own line', async () => {
  expect(await sim('local.jsonl')).toEqual({ failures, madeRuns: 0 });
  expect(await run('study.mjs', 'local.jsonl')).toEqual({ failures, madeRuns: 0 });
});

test('the batches of rserpool/simulator give the results and failures of local runs', async () => {
  expect(await run('study.mjs', 'batches.jsonl', 'elsewhere')).toEqual({ failures, madeRuns: 1 });
  expect(storedIn('batches.jsonl')).toEqual(storedIn('local.jsonl'));
});

test.skipIf(lacks(missingSshd()))('a host of -S gives the results and failures of local runs', async () => {
  const sshd = await Sshd.start();
  onTestFinished(() => sshd.stop());
  const ending = await sim('ssh.jsonl', '--ssh', `ssh -F ${sshd.configFile}`, '-S', sshd.name);
  expect(ending).toEqual({ failures, madeRuns: 1 });
  expect(storedIn('ssh.jsonl')).toEqual(storedIn('local.jsonl'));
});
