// Calls: their CPU time beside other systems, many sessions, and overload.
//   npm run build && npx tsx bench/call/run.ts [PART...] [--short] [--sessions 1000000]
// The parts are the comparisons below, and `download`, `sessions` and `overload`.
// `--only REGEXP` chooses the systems of the comparisons, and `--loads REGEXP` their lines, such as 'tiny, 20'.
// NATS and Redis need Debian's nats-server and redis-server. Except with --short, releases 0.3 and 0.4 are built from git and measured too,
// and `web` and `steps` install their peers with npm and micromamba. Those need Node 22.
import { parseArgs } from 'node:util';
import { Registrar } from 'rserpool';
import { compareCosts } from './costs.ts';
import type { Comparison } from './costs.ts';
import { download } from './download.ts';
import { manySessions } from './many-sessions.ts';
import { overload } from './overload.ts';
import type { Shape } from './shapes.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    sessions: { type: 'string' },
    only: { type: 'string' },
    loads: { type: 'string', default: '' },
    rounds: { type: 'string', default: '7' },
  },
});
const {
  short: isShort,
  sessions = isShort ? 400 : 100_000,
  only = isShort ? 'tls|token|redis|by hand|beside|handler|steps|recorded|plain' : '',
} = values;
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
const print = (result: object): void => console.log(JSON.stringify({ bench: 'call', ...result }));

const loadsOf = (shape: Shape, ...atOnce: number[]) => atOnce.map((each) => ({ shape, atOnce: each }));
const longCallsOf = (shape: Shape) => [1_000, 10_000].map((count) => ({ shape, atOnce: 1, count }));
const comparisons: Record<string, Comparison> = {
  payloads: {
    systems: ['default', 'tcp', 'tls', 'release 0.3 on tcp', 'moleculer', 'grpc', 'nats'],
    baselines: ['moleculer', 'grpc'],
    loads: [
      ...loadsOf('tiny', 20, 1),
      ...loadsOf('list 2 kB', 20, 1),
      ...loadsOf('list 100 kB', 4, 1),
      ...loadsOf('text 500 kB', 1),
      ...loadsOf('cart of 50', 20, 1),
    ],
  },
  release: {
    systems: ['default', 'release 0.4', 'tcp', 'release 0.4 on tcp'],
    baselines: ['release 0.4', 'release 0.4 on tcp'],
    loads: [...loadsOf('tiny', 20, 1), ...loadsOf('list 2 kB', 20), ...loadsOf('list 100 kB', 4)],
  },
  state: {
    systems: ['strict', 'beside 500 kB'],
    baselines: ['strict'],
    loads: loadsOf('counter', 20, 1),
    warmUpFactor: 4,
  },
  tokens: {
    systems: ['strict', 'token', 'by hand', 'redis'],
    baselines: ['by hand'],
    warmUpFactor: 2,
    loads: [...loadsOf('counter', 50, 1), ...loadsOf('cart of 50', 50, 1)],
  },
  web: {
    systems: ['handler', 'handler with Request', 'iron-session', 'express-session'],
    baselines: ['iron-session', 'express-session'],
    loads: loadsOf('cart of 20', 20, 1),
    skipsClient: true,
    warmUpFactor: 3,
    timeFactor: 3,
  },
  steps: {
    systems: ['steps', 'restate', 'dbos'],
    baselines: ['restate', 'dbos'],
    loads: loadsOf('steps', 20, 1).map((load) => ({ ...load, count: 5 })),
    timeFactor: 6,
  },
  growth: { systems: ['steps'], baselines: [], loads: longCallsOf('steps'), timeFactor: 3 },
  words: {
    systems: ['recorded', 'plain'],
    baselines: ['plain'],
    loads: [...longCallsOf('words at once'), ...longCallsOf('words one by one')],
  },
};

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
if (wants('sessions')) print(await manySessions(registrar.asapAddress, Number(sessions)));
if (wants('overload')) {
  const handlers = ['blocks', 'waits'] as const;
  const results = handlers.map((handler) => overload(registrar.asapAddress, handler, isShort ? 500 : 15_000));
  for (const result of await Promise.all(results)) print(result);
}
await registrar.stop();

const timing = isShort
  ? { warmUpMs: 10, rounds: 1, roundMs: 10 }
  : { warmUpMs: 1_500, rounds: Number(values.rounds), roundMs: 350 };
for (const [part, { systems, loads, ...rest }] of Object.entries(comparisons)) {
  const chosen = {
    systems: systems.filter((name) => new RegExp(only).test(name)),
    loads: loads.filter(({ shape, atOnce }) => new RegExp(values.loads).test(`${shape}, ${atOnce}`)),
  };
  if (wants(part)) await compareCosts({ ...chosen, ...rest }, timing, print);
}
if (wants('download')) print(await download(timing));
