// Calls: their CPU time beside other systems, many sessions, and overload.
//   npx tsc -b packages && npx tsx bench/call/run.ts [costs] [sessions] [overload] [--short] [--sessions 1000000] [--only REGEXP]
// NATS and Redis need Debian's nats-server and redis-server. Except with --short, releases 1cb8fd47 and 6cb51ea1 are built from git and measured too.
import { parseArgs } from 'node:util';
import { Registrar } from 'rserpool';
import { compareCosts } from './costs.ts';
import { manySessions } from './many-sessions.ts';
import { overload } from './overload.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    sessions: { type: 'string' },
    only: { type: 'string' },
  },
});
const { short: isShort, sessions = isShort ? 400 : 100_000, only = isShort ? 'resume|Redis' : '' } = values;
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
const print = (result: object): void => console.log(JSON.stringify({ bench: 'call', ...result }));

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
if (wants('sessions')) print(await manySessions(registrar.asapAddress, Number(sessions)));
if (wants('overload')) {
  const handlers = ['blocks', 'waits'] as const;
  const results = handlers.map((handler) => overload(registrar.asapAddress, handler, isShort ? 500 : 15_000));
  for (const result of await Promise.all(results)) print(result);
}
await registrar.stop();
if (wants('costs')) await compareCosts(new RegExp(only), isShort, print);
