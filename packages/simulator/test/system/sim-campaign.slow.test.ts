import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';

const root = mkdtempSync(join(tmpdir(), 'rserpool-campaign-'));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(endAll);

// A study with a custom policy that imports another file.
mkdirSync(join(root, 'my policies'));
cpSync(
  new URL('../../../../examples/03-own-policy/shortest-delay.mjs', import.meta.url),
  join(root, 'part.mjs'),
);
writeFileSync(
  join(root, "my policies/it's mine.mjs"),
  "console.log('loaded'); export { default } from '../part.mjs';",
);
const study = join(root, 'study.mjs');
writeFileSync(
  study,
  `export default {
    scenario: { measuredMs: 600_000, meanUptimeMs: Infinity },
    vary: { policy: ['least-used', "./my policies/it's mine.mjs"] },
  };`,
);

const sim = (folder: string, repetitions: number): string[] => [
  'sim',
  'run',
  study,
  '--json',
  '--workers',
  '1',
  '--output',
  join(root, folder),
  '--repetitions',
  `${repetitions}`,
];

function linesOf(folder: string, file: string): string[] {
  const path = join(root, folder, file);
  return existsSync(path)
    ? readFileSync(path, 'utf8')
        .split('\n')
        .filter((line) => /^[^#]/.test(line))
    : [];
}

async function summaryOf(args: string[]): Promise<unknown> {
  const { code, stdout, stderr } = await runCli(args);
  expect(code, stderr).toBe(0);
  return stdout
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)
    .at(-1);
}

test('three and then six repetitions cost six, and a changed policy only its own runs', async () => {
  expect(await summaryOf(sim('added', 3))).toMatchObject({ runs: 6, made: 6 });
  appendFileSync(join(root, 'added/runs.jsonl'), '{"key":"torn');
  expect(await summaryOf(sim('added', 6))).toMatchObject({ runs: 12, made: 6 });
  expect(await summaryOf([...sim('added', 6), '--dry-run'])).toMatchObject({ missing: 0 });
  appendFileSync(join(root, 'part.mjs'), '// changed');
  expect(await summaryOf([...sim('added', 6), '--dry-run'])).toMatchObject({ missing: 6 });
});

test('five kills and a lost machine give the same data rows as a local run', async () => {
  const repetitions = 12;
  await summaryOf(sim('local', repetitions));
  const { asap } = await startRegistrar();
  const serve = async (): Promise<CliProcess> => {
    const machine = new CliProcess(['serve', 'scripting', '--registrar', asap, '--jobs', '1', '--json']);
    await machine.event('ready');
    return machine;
  };
  const [doomed] = await Promise.all([serve(), serve()]);
  const inPool = [...sim('pool', repetitions), '--pool', 'ScriptingPool', '--registrar', asap];
  const stored = (): number => linesOf('pool', 'runs.jsonl').length;
  const afterAnotherRun = async (): Promise<CliProcess> => {
    const [before, client] = [stored(), new CliProcess(inPool)];
    await expect.poll(stored, { timeout: 100_000, interval: 10 }).toBeGreaterThan(before);
    return client;
  };
  for (const signal of ['SIGKILL', 'SIGINT', 'SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    const client = await afterAnotherRun();
    client.kill(signal);
    expect((await client.end()).code).not.toBe(0);
  }
  const client = await afterAnotherRun();
  doomed.kill('SIGKILL');
  const { code, stderr } = await client.end();
  expect(code, stderr).toBe(0);
  expect(linesOf('pool', 'study.tsv')).toEqual(linesOf('local', 'study.tsv'));
  expect(linesOf('pool', 'study.tsv')).toHaveLength(1 + 2 * repetitions);
  expect(stored()).toBe(2 * repetitions);
});

/** A study of one short run, and one that never ends within a test. */
function shortAndEndless(folder: string): string[] {
  const files = Object.entries({ short: 60_000, endless: 1e10 }).map(([name, measuredMs]) => {
    const file = join(root, `${name}.mjs`);
    writeFileSync(
      file,
      `export default { scenario: { measuredMs: ${measuredMs} }, vary: { lanDelayMs: [1] } };`,
    );
    return file;
  });
  return ['sim', 'run', ...files, '--quick', '--workers', '1', '--output', join(root, folder)];
}

test('a complete figure is written and printed while the next one runs', async () => {
  const command = new CliProcess(shortAndEndless('early'));
  await command.line('short.tsv');
  expect(linesOf('early', 'short.tsv')).toHaveLength(2);
  command.kill('SIGINT');
  expect(await command.end()).toMatchObject({ code: 130 });
  expect(linesOf('early', 'endless.tsv')).toEqual([]);
});

test('a figure that cannot be written ends the campaign with the cause', async () => {
  mkdirSync(join(root, 'blocked/short.tsv.new'), { recursive: true });
  const { code, stderr } = await runCli(shortAndEndless('blocked'));
  expect(stderr).toMatch(/EISDIR.*short\.tsv/);
  expect(code).toBe(1);
});
