import { join } from 'node:path';
import { failureTable, healthy } from '../../../packages/testkit/src/failure-table/table.ts';
import type { Phase } from '../../../packages/testkit/src/failure-table/table.ts';
import { readOptions, refuse } from '../../../scripts/command-line.ts';
import { kinds } from './programs/pools.ts';
import type { Kind } from './programs/pools.ts';
import { preparePrograms } from './programs-folder.ts';
import { RealSite } from './real-site.ts';

/** All six, with their servers, fill two cores, and then even a healthy pool answers late. */
const clientsAtOnce = 3;

const help = `Runs the table of server failures against sessions, RPC, the gateway, SARA and run. It needs root, nftables and "npm run pack".

  node test/faults/failure-table/main.ts [OPTIONS]

Options
  --transport NAME   tcp (default), sctp-udp or tls
  --row TEXT         only the rows whose names contain this; can be repeated
  --client NAME      only this one of ${kinds.join(', ')}; can be repeated
  --checkout PATH    try the packages of another built checkout

Exit code 1: a client has failed a row; 2: wrong options.
`;

const { transport, row, client, checkout } = readOptions(help, {
  transport: { type: 'string', default: 'tcp' },
  checkout: { type: 'string', default: join(import.meta.dirname, '../../..') },
  client: { type: 'string', multiple: true, default: [...kinds] },
  row: { type: 'string', multiple: true, default: [''] },
});
const chosen = kinds.filter((kind) => client.includes(kind));
if (chosen.length < client.length) refuse(`--client: expected some of ${kinds.join(', ')}`);
const rows = Object.entries(failureTable).filter(([name]) => row.some((part) => name.includes(part)));
if (rows.length === 0) refuse(`--row: expected one of ${Object.keys(failureTable).join(', ')}`);

const programs = ['client', 'registrars', 'server'].map((name) =>
  join(import.meta.dirname, `programs/${name}.ts`),
);
const { folder, environment } = await preparePrograms(programs, { transport, checkout });

async function runRow(name: string, phases: readonly Phase[], clients: readonly Kind[]): Promise<void> {
  const site = new RealSite(folder, { ...environment, CLIENTS: clients.join() });
  try {
    await site.open(clients);
    for (const phase of [healthy, ...phases]) {
      const problems = await site.check(phase);
      const result = problems.length === 0 ? 'ok    ' : 'FAILED';
      console.log(`${result} ${name}, ${phase.name}: ${clients.join(', ')}`);
      for (const problem of problems) console.log(`         ${problem}`);
      if (problems.length > 0) process.exitCode = 1;
    }
  } finally {
    await site.close();
  }
}

for (let first = 0; first < chosen.length; first += clientsAtOnce) {
  const clients = chosen.slice(first, first + clientsAtOnce);
  for (const [name, phases] of rows) await runRow(name, phases, clients);
}
