import { poolOptions, poolSettings } from '../run/pool-settings.ts';
import {
  choice,
  duration,
  flag,
  inGroup,
  integer,
  parsed,
  type SettingValues,
  text,
  texts,
} from '../settings/setting.ts';

// Here, --profile belongs to the simulation.
const { profile: poolProfile, ...otherPoolSettings } = poolSettings;

export const simSettings = {
  set: texts('<name=value>', 'change a parameter that all runs have in common, such as lanDelayMs=20'),
  vary: texts('<name=a,b>', 'run each of these values; without a figure, this makes a study of your own'),
  workload: text(
    '<file>',
    'replay these requests at a proxy: an access log (docs/tools/log-replay.md#logs), lines of JSON, or a CSV table; also in gzip',
  ),
  column: texts(
    '<role=name[:unit]>',
    'what a column of that table or a field of that JSON is, by its heading or number, such as end=ts:s; the roles are arrival or end, size or duration, server, pool, and for JSON status; the units s, ms, us, ns',
  ),
  logFormat: text(
    '<format>',
    'envoy, traefik, caddy, alb, or the log_format with which nginx has written that log',
  ),
  requests: flag('also write every request of the first run of each point, and a plot over time'),
  profile: choice(
    '<profile>',
    "paper: as the papers' simulator; shipped: as users get this software (default: the figure's, else paper)",
    ['paper', 'shipped'],
  ),
  repetitions: integer('<n>', "runs of each point (default: the figure's; 10 for a study)", { min: 1 }),
  precision: parsed(
    '<points>',
    'instead, repeat until the 95 % interval of the speed is +/- this, 3 to 24 times',
    readPoints,
  ),
  quick: flag('a single run of each point: a first impression of all figures within minutes'),
  output: text('<directory>', 'where to write (default: here; check writes nothing)'),
  store: text(
    '<file>',
    'keeps every run, so that none is made twice (default: runs.jsonl in that directory)',
  ),
  dryRun: flag('count the runs that are missing, and make none'),
  workers: integer('<n>', 'threads (default: one per processor)', { min: 1 }),
  stallTimeout: duration(
    '<seconds>',
    'a run of your own policy fails if its virtual time stands still for this long',
    { minMs: 1_000, defaultText: '30s' },
  ),
  json: flag('print JSON objects: one for each figure, and a summary'),
  quiet: flag('do not show the progress'),
  ...inGroup('Other machines', {
    pool: {
      ...text('<handle>', 'make the runs in this pool of "serve scripting", such as ScriptingPool'),
      ignoresEnvironment: true,
    },
    ...otherPoolSettings,
  }),
};

export type SimValues = SettingValues<typeof simSettings>;

/** @throws CommandError usage */
export function simPoolOptions(values: SimValues, pool: string): ReturnType<typeof poolOptions> {
  return poolOptions({ ...values, profile: poolProfile.initial }, pool);
}

function readPoints(given: string): number {
  if (Number(given) > 0) return Number(given);
  throw new Error(`expected a number of percentage points above 0, got '${given}'`);
}
