import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { scratchFolder } from '../workload-file.ts';

const { fileOf, folder } = scratchFolder();

afterEach(endAll);

/** One server with one worker ends these after 100 and 140 ms. */
const table = 'Arrival (s);Size (ms)\r\n0;100\r\n0,01;40\r\n';

async function replay(path: string, output: string, ...args: string[]): Promise<unknown[]> {
  const { code, stdout, stderr } = await runCli([
    ...['sim', 'run', '--workload', path, '--set', 'concurrency=workers:1', '--set', 'elements=1'],
    ...['--quick', '--json', '--output', join(folder, output), ...args],
  ]);
  expect(code, stderr).toBe(0);
  return stdout.split('\n').map((line) => JSON.parse(line) as unknown);
}

const withMeanSeconds = (mean: number): object => ({
  points: [{ estimates: { handlingTime: { mean } }, servers: [{ speed: 1, share: 1 }] }],
});

test('a replay writes its requests and their plot, and its stored runs belong to the content of the file', async () => {
  const path = fileOf(table);
  const [figure] = await replay(path, 'local', '--requests');
  expect(figure).toMatchObject(withMeanSeconds(0.115));
  expect(figure).toHaveProperty(
    'notes',
    expect.arrayContaining([expect.stringContaining('concurrency=workers:1')]),
  );
  expect(readFileSync(join(folder, 'local/study-requests.tsv'), 'utf8').split('\n')).toEqual([
    'policy\telements\tarrivalMs\tsizeMs\tserver\tendMs\tfailovers\toutcome',
    'round-robin\t1\t0\t100\t1\t100\t0\tcompleted',
    'round-robin\t1\t10\t40\t1\t140\t0\tcompleted',
    '',
  ]);
  expect(readFileSync(join(folder, 'local/study-timeline.svg'), 'utf8')).toContain('completed per second');
  expect(await replay(path, 'local', '--dry-run')).toMatchObject([{ missing: 0 }]);
  writeFileSync(path, table.replace('40', '60'));
  expect(await replay(path, 'local')).toMatchObject([withMeanSeconds(0.125), { made: 1 }]);
}, 120_000);

test('the file travels to the machines of a pool', async () => {
  const { asap } = await startRegistrar();
  await new CliProcess(['serve', 'scripting', '--registrar', asap, '--jobs', '1', '--json']).event('ready');
  const [figure] = await replay(fileOf(table), 'pool', '--pool', 'ScriptingPool', '--registrar', asap);
  expect(figure).toMatchObject(withMeanSeconds(0.115));
}, 120_000);
