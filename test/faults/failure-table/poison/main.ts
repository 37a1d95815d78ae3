import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { poisonRows } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import type { PoisonRow } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import { integerFrom, readOptions, refuse } from '../../../../scripts/command-line.ts';
import { preparePrograms } from '../programs-folder.ts';
import { InnocentSite, innocentRows } from './innocent-site.ts';
import type { InnocentRow } from './innocent-site.ts';
import { PoisonSite } from './poison-site.ts';

const help = `Counts the servers that one request kills, for each kind of client, and checks that innocent calls survive.
It needs root and "npm run pack".

  node test/faults/failure-table/poison/main.ts [OPTIONS]

Options
  --transport NAME   tcp (default), sctp-udp or tls
  --row PATTERN      only the rows whose names match, such as '^browser.*exit, lowered'
  --jobs N           rows that run side by side (default: 12)
  --checkout PATH    try the packages of another built checkout

Exit code 1: a row has failed; 2: wrong options.
`;

const options = readOptions(help, {
  transport: { type: 'string', default: 'tcp' },
  checkout: { type: 'string', default: join(import.meta.dirname, '../../../..') },
  row: { type: 'string', default: '' },
  jobs: { type: 'string', default: '12' },
});
const allRows = [...innocentRows, ...poisonRows];
const rows = allRows.filter(({ name }) => new RegExp(options.row).test(name));
if (rows.length === 0) refuse(`--row: expected one of\n${allRows.map(({ name }) => name).join('\n')}`);
const lanes = pLimit(integerFrom(1, 'jobs', options.jobs));
// Rows start one at a time, so that their many new processes do not starve the rows that are running.
const oneAtATime = pLimit(1);

const programs = ['client', 'innocents', 'server'].map((name) =>
  join(import.meta.dirname, `programs/${name}.ts`),
);
const { folder, environment } = await preparePrograms(programs, options);
execFileSync('prlimit', [`--pid=${process.pid}`, '--core=0']); // an exhausted heap would dump core

async function run(row: PoisonRow | InnocentRow): Promise<void> {
  const site =
    'event' in row
      ? new InnocentSite(row, folder, environment, oneAtATime)
      : new PoisonSite(row, folder, environment);
  const problems = await oneAtATime(() => site.open())
    .then(() => site.check())
    .catch((error: unknown) => [String(error)]);
  await site.close();
  console.log(`${problems.length === 0 ? 'ok    ' : 'FAILED'} ${row.name}: ${site.deaths} died`);
  for (const problem of problems) console.log(`         ${problem}`);
  if (problems.length > 0) process.exitCode = 1;
}

// The innocent rows need servers that restart in about a second. The other rows start so many processes that a restart takes several.
await lanes.map(
  rows.filter((row) => 'event' in row),
  run,
);

// The rows that wait longest come first, so that all lanes end together.
const waits = (row: PoisonRow): number => (row.death === 'block' ? row.cost.least : 0);
await lanes.map(
  rows.filter((row) => 'death' in row).toSorted((one, other) => waits(other) - waits(one)),
  run,
);
