// Calls: their CPU time beside other systems, and many sessions.
//   npm run build && node bench/call/run.ts [PART...] [--short] [--sessions 1000000]
// The parts are the comparisons below, and `download`, `upload` and `sessions`.
// `results`, `inputs` and `cart` show our three transports beside Moleculer and beside themselves in the last release, as `ratioToRelease`.
// `--only REGEXP` chooses the systems of the comparisons, and `--loads REGEXP` their lines, such as 'tiny, 20'.
// `--starts N` repeats the rounds of a comparison with new processes, and reports the medians of all of them.
// `--against-release` compares each of our systems with itself in the last release, which is built from git, instead of with the peers.
// NATS and Redis need Debian's nats-server and redis-server. Except with --short, `named`, `web`, `request` and `steps` install their peers with npm
// and micromamba.
import { parseArgs } from 'node:util';
import { Registrar } from 'rserpool';
import { compareCosts } from './costs.ts';
import type { Comparison, Contender } from './costs.ts';
import { manySessions } from './many-sessions.ts';
import type { Shape } from './shapes.ts';
import type { SystemName } from './systems.ts';
import { compareTransfers, pairsOfProcesses } from './transfers.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    'against-release': { type: 'boolean', default: false },
    sessions: { type: 'string' },
    only: { type: 'string' },
    loads: { type: 'string', default: '' },
    rounds: { type: 'string', default: '7' },
    starts: { type: 'string', default: '1' },
  },
});
const {
  short: isShort,
  sessions = isShort ? 400 : 100_000,
  only = isShort ? 'tls|token|redis|by hand|beside|handler|steps|recorded|plain|named|stream' : '',
} = values;
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
const print = (result: object): void => console.log(JSON.stringify({ bench: 'call', ...result }));

const loadsOf = (shape: Shape, ...atOnce: number[]) => atOnce.map((each) => ({ shape, atOnce: each }));
const longCallsOf = (shape: Shape) => [1_000, 10_000].map((count) => ({ shape, atOnce: 1, count }));
const webRequests = {
  loads: loadsOf('cart of 20', 20, 1),
  skipsClient: true,
  warmUpFactor: 3,
  timeFactor: 3,
} as const;

interface Part extends Omit<Comparison, 'systems'> {
  readonly ours: readonly SystemName[];
  readonly peers?: readonly Contender[];
}

const besideRelease = {
  ours: ['sctp', 'tcp', 'tls'],
  peers: ['sctp in release', 'tcp in release', 'tls in release', 'moleculer'],
  baselines: ['moleculer'],
  usesTwoHosts: true,
} as const;

const comparisons: Record<string, Part> = {
  payloads: {
    ours: ['sctp', 'tcp', 'tls'],
    peers: ['moleculer', 'grpc', 'nats'],
    baselines: ['moleculer'],
    usesTwoHosts: true,
    loads: [
      ...loadsOf('tiny', 20, 1),
      ...loadsOf('list 2 kB', 20, 1),
      ...loadsOf('list 100 kB', 4, 1),
      ...loadsOf('rows with dates 100 kB', 1),
      ...loadsOf('orders 100 kB', 1),
      ...loadsOf('text 500 kB', 1),
      ...loadsOf('cart of 50', 20, 1),
    ],
  },
  results: {
    ...besideRelease,
    loads: [
      ...loadsOf('tiny', 20, 1),
      ...loadsOf('list 2 kB', 20, 1),
      ...loadsOf('list 100 kB', 1),
      ...loadsOf('list 900 kB', 1),
      ...loadsOf('events 100 kB', 1),
      ...loadsOf('rows with dates 100 kB', 1),
      ...loadsOf('orders 100 kB', 1),
      ...loadsOf('unpackable 100 kB', 1),
      ...loadsOf('dictionary 100 kB', 1),
      ...loadsOf('integers 100 kB', 1),
      ...loadsOf('text 500 kB', 1),
    ],
  },
  inputs: { ...besideRelease, loads: [...loadsOf('input of 2 kB', 20, 1), ...loadsOf('input of 100 kB', 1)] },
  // In processes of its own. In every release, a cart and large answers slow each other down for the rest of a run.
  cart: { ...besideRelease, loads: loadsOf('cart of 50', 20, 1) },
  state: {
    ours: ['session', 'beside 500 kB'],
    baselines: ['session'],
    loads: loadsOf('counter', 20, 1),
    warmUpFactor: 4,
  },
  tokens: {
    ours: ['session', 'token'],
    peers: ['by hand', 'redis'],
    baselines: ['by hand'],
    warmUpFactor: 2,
    loads: [...loadsOf('counter', 50, 1), ...loadsOf('cart of 50', 50, 1)],
  },
  named: {
    ours: ['named'],
    peers: ['restate', 'redis'],
    timeFactor: 2,
    baselines: ['restate'],
    loads: [...loadsOf('counter', 50, 1), ...loadsOf('cart of 50', 50, 1)],
  },
  streams: {
    ours: ['stream of an object', 'stream with readAhead', 'stream of a session', 'stream of its state'],
    peers: ['grpc stream', 'moleculer stream'],
    baselines: ['grpc stream', 'moleculer stream'],
    usesTwoHosts: true,
    loads: [
      { shape: 'rows one by one', atOnce: 1, count: 10 },
      { shape: 'rows one by one', atOnce: 1, count: 1_000 },
      { shape: 'pages of 10 kB', atOnce: 1, count: 50 },
    ],
  },
  web: {
    ours: ['handler'],
    peers: ['iron-session', 'express-session'],
    baselines: ['iron-session', 'express-session'],
    ...webRequests,
  },
  request: {
    ours: ['handler with Request'],
    peers: ['express-session with Request'],
    baselines: ['express-session with Request'],
    ...webRequests,
  },
  steps: {
    ours: ['steps'],
    peers: ['restate', 'dbos'],
    baselines: ['restate', 'dbos'],
    loads: loadsOf('steps', 20, 1).map((load) => ({ ...load, count: 5 })),
    timeFactor: 6,
  },
  growth: { ours: ['steps'], baselines: [], loads: longCallsOf('steps'), timeFactor: 3 },
  words: {
    ours: ['recorded', 'plain'],
    baselines: ['plain'],
    loads: [...longCallsOf('words at once'), ...longCallsOf('words one by one')],
  },
};

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', transport: 'sctp-udp' });
if (wants('sessions')) print(await manySessions(registrar.asapAddress, Number(sessions)));
await registrar.stop();

const timing = isShort
  ? { warmUpMs: 10, rounds: 1, roundMs: 10 }
  : { warmUpMs: 1_500, rounds: Number(values.rounds), roundMs: 350, starts: Number(values.starts) };
const isChosen = (name: string): boolean => new RegExp(only).test(name);
for (const [part, { ours, peers = [], ...rest }] of Object.entries(comparisons)) {
  if (!wants(part)) continue;
  const loads = rest.loads.filter(({ shape, atOnce }) =>
    new RegExp(values.loads).test(`${shape}, ${atOnce}`),
  );
  if (values['against-release'])
    for (const name of ours.filter(isChosen))
      await compareCosts(
        { ...rest, loads, systems: [`${name} in release`, name], baselines: [] },
        timing,
        print,
      );
  else await compareCosts({ ...rest, loads, systems: [...ours, ...peers].filter(isChosen) }, timing, print);
}
const transfers = { pairs: isShort ? 1 : pairsOfProcesses, againstRelease: values['against-release'] };
for (const direction of ['download', 'upload'] as const)
  if (wants(direction)) print(await compareTransfers(direction, timing, transfers));
