import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { integerFrom, numberFrom, readOptions, refuse } from './command-line.ts';
import { faultName } from '../packages/cli/test/endurance/fault-schedule.ts';
import { transports } from '../packages/cli/test/endurance/pool.ts';
import { runEndurance } from '../packages/cli/test/endurance/run-endurance.ts';
import type { EnduranceResult } from '../packages/cli/test/endurance/run-endurance.ts';

const help = `The shipped commands as processes on the loopback interface under load, with a fault every few seconds: docs/testing.md.
Run "npm run build" first.

  npx tsx scripts/endurance.ts [--minutes 10] [--transport sctp-udp] [--seed 1]

Options
  --minutes N       how long (10); 0.5 is the short form, with every kind of fault once
  --transport NAME  ${transports.join(', ')} (sctp-udp, the default of all commands)
  --seed N          of the schedule of faults (1)

Example
  npm run endurance -- --minutes 0.5 --transport tls --seed 7

Progress on standard error, a summary as one line of JSON on standard output. Exit code 1: something was lost or has grown,
then what every process told is kept in a file that is named; 2: wrong options.
`;

const values = readOptions(help, {
  minutes: { type: 'string', default: '10' },
  transport: { type: 'string', default: 'sctp-udp' },
  seed: { type: 'string', default: '1' },
});
const minutes = numberFrom(0.5, 'minutes', values.minutes);
const seed = integerFrom(1, 'seed', values.seed);
const transport =
  transports.find((name) => name === values.transport) ??
  refuse(`--transport: expected ${transports.join(', ')}, got '${values.transport}'`);

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
const result = await runEndurance({ transport, minutes, seed, progress: (text) => console.error(text) });
console.log(JSON.stringify(summary(result)));
if (result.problems.length > 0) {
  const file = join(mkdtempSync(join(tmpdir(), 'rserpool-endurance-')), 'events.log');
  writeFileSync(file, `${result.events.join('\n')}\n`);
  console.error(`what happened, and what every process told: ${file}`);
  process.exitCode = 1;
}

function summary({ users, schedule, memory, problems }: EnduranceResult): unknown {
  const sum = (name: 'sent' | 'answered' | 'lost' | 'resent' | 'duplicated' | 'replyNumberRepeats'): number =>
    users.reduce((total, user) => total + user[name], 0);
  const faults: Record<string, number> = {};
  for (const { fault } of schedule) faults[faultName(fault)] = (faults[faultName(fault)] ?? 0) + 1;
  return {
    ...{ benchmark: 'endurance', transport, minutes, seed },
    ...{ sent: sum('sent'), answered: sum('answered'), lost: sum('lost'), resent: sum('resent') },
    ...{ duplicated: sum('duplicated'), replyNumberRepeats: sum('replyNumberRepeats') },
    failovers: users.reduce((total, { failovers }) => total + failovers.length, 0),
    // The last user is stopped now and then: how long it waited says nothing of the pool.
    longestMs: Math.round(
      Math.max(0, ...users.slice(0, -1).map(({ roundTripTimeMs }) => roundTripTimeMs?.max ?? 0)),
    ),
    ...{ faults, memory, problems },
  };
}
