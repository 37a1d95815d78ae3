import { defaultKeepMs, type Limit, parseHalt, type RunJobsOptions, scriptingPool } from '@rserpool/jobs';
import { parseSizeBytes } from '@rserpool/runtime/quantities';
import {
  choice,
  duration,
  flag,
  inGroup,
  integer,
  parseDuration,
  parsed,
  type Setting,
  type SettingValues,
  text,
  texts,
  timerDuration,
  withDefault,
} from '../settings/setting.ts';
import { statusReportSettings } from '../settings/shared-settings.ts';
import { poolSettings } from './pool-settings.ts';

const time = (description: string): Setting<Limit, undefined> =>
  growing('<seconds>', description, (given) => parseDuration(given, 's', 1));
const short = <T extends Setting<unknown>>(letter: string, setting: T): T => ({ ...setting, short: letter });
/** Repeatable, but the environment variable holds one value, which may have spaces. */
const wholeTexts = (argument: string, description: string): Setting<readonly string[]> => ({
  ...texts(argument, description),
  repeatable: false,
});

const valueSettings = inGroup('Values', {
  argFile: short(
    'a',
    texts(
      '<file>',
      'take values from the lines of a file, like ::::; UTF-8 or UTF-16, with any line ends. A blank line makes no job, and spaces around a value need --trim',
    ),
  ),
  null: short('0', flag('values end with a NUL byte, as from find -print0')),
  delimiter: short('d', text('<text>', 'values end with this text')),
  colsep: short('C', text('<regexp>', 'split values into columns: {1} {2}')),
  csv: flag('read values as CSV, with quotes; --colsep names another separator than the comma'),
  header: choice('<:>', 'the first line names the columns: {beta}', [':']),
  skipFirstLine: flag('leave out the first line'),
  skipEmpty: short('r', flag('let the next value take the place and number of a blank one, also after :::')),
  trim: choice(
    '<sides>',
    'remove spaces around values, or keep them with n (default: lr for columns; in a list, they stop the run)',
    ['n', 'l', 'r', 'lr', 'rl'],
  ),
  link: flag('pair the nth values of all sources instead of combining them; shorter sources begin again'),
  shuf: flag('read all values, and take them in a random order'),
  maxArgs: short('n', integer('<n>', 'give each job this many values', { min: 0 })),
  maxReplaceArgs: short(
    'N',
    integer(
      '<n>',
      'like -n, but a word that contains {} is repeated for each value; with --pipe, records for each job',
      { min: 0 },
    ),
  ),
  xargs: flag('give each job as many values as fit into a command'),
  spread: short(
    'm',
    flag('like --xargs, but spread the values over as many jobs as -j says (default: the CPUs here)'),
  ),
  spreadWords: short('X', flag('like -m, but a word that contains {} is repeated for each value')),
  placeholder: short('I', text('<text>', 'use this instead of {}')),
  quote: short('q', flag('pass each word of the command as it is')),
  pipe: flag('cut standard input into blocks of whole lines, and give each job one as its standard input'),
  block: withDefault(
    parsed('<size>', 'size of a block for --pipe: 500K, 10M; k and m count in thousands', (given) => {
      blockBytes(given); // only checks it, so that the help shows the default as text
      return given;
    }),
    '1M',
  ),
  recstart: text('<text>', "for --pipe: cut before this text instead of at line ends, such as '>'"),
  recend: text('<text>', 'for --pipe: cut after this text; with both, where one follows the other'),
  onAll: flag('run the command once on every machine of the pool; --tag names the machine'),
});

const fileSettings = inGroup('Files and environment', {
  here: flag(
    'run jobs as GNU parallel does on this machine: in this folder, with your whole environment and PATH. Other machines need -S, --slurm or TLS, and keep the variables that describe them, such as HOME, TMPDIR, CUDA_VISIBLE_DEVICES and SLURM_*',
  ),
  wd: text(
    '<folder>',
    "run jobs in this folder; --wd . is your current folder on a shared file system, and --wd '~' each machine's home. A relative folder is created below yours. With -S, the hosts create a folder that you lack or send files to, and the files stay there. --wd ... selects the default, even with --here (default: an empty folder and a TMPDIR for each job)",
  ),
  tmpdir: text(
    '<folder>',
    'with -S or --slurm: where the machines keep inputs and the folders of jobs (default: their temporary folder, or ~/.cache/rserpool if that is read-only, noexec or has less than 1 GiB free)',
  ),
  basefile: texts('<file>', 'file or folder that all jobs need'),
  sharedFile: texts(
    '<file>',
    'like --basefile, but the jobs on a machine share one read-only copy. Jobs of root, whom no mode keeps from writing, still get a copy each',
  ),
  transferfile: texts('<file>', 'file or folder that a job needs, with placeholders: {}'),
  return: texts(
    '<file>',
    'file or folder that a job leaves for you, with placeholders and wildcards: {.}.webp, {}_*.png. A pattern must match a file that the job has written; a file with that exact name comes first. **/ stands for any number of folders. Wildcards in values are plain characters',
  ),
  env: wholeTexts(
    '<folder>',
    'begin each job with a copy of this folder, without what git ignores; the run stops if git cannot tell. A name that is no folder acts as --var',
  ),
  setup: text(
    '<command>',
    'run this in the folder of --env once on each machine, before its jobs: npm ci. It runs again when a file of the folder changes, so let git ignore results and logs. --time and --memory do not limit it',
  ),
  var: wholeTexts(
    '<name[=value]>',
    'send a variable or exported function; those that the command names are sent anyway',
  ),
});

const outputSettings = inGroup('Output', {
  keepOrder: short('k', flag('print results in the order of the jobs')),
  tag: flag('print the values of a job before each line of its output'),
  tagstring: text('<text>', 'like --tag, but print this text, with placeholders'),
  printCommand: short('v', flag('print the command of a job before its output')),
  verbose: short('t', flag('print the command of a job on standard error when it begins')),
  lineBuffer: flag('print whole lines while jobs run; with -k, only those of the job whose turn it is'),
  ungroup: short('u', flag('print everything at once while jobs run, without tags or order')),
  joblog: text(
    '<file>',
    'log of all jobs; if you start the same command line again, it skips those that have succeeded, while their results exist and what was sent is unchanged',
  ),
  resume: flag('with --joblog: do not repeat jobs that have failed either'),
  resumeFailed: flag('with --joblog: repeat jobs that have failed (the default)'),
  trustLog: flag(
    'with --joblog: skip the jobs that it has as done, whatever has become of their variables, inputs and results',
  ),
  results: text(
    '<where>',
    "keep the output of jobs instead of printing it: in a folder, a table (.csv, .tsv or .json), or files with placeholders: out/{}. With --header, folders are named after the columns. Cells that a spreadsheet would take for formulas get a leading '",
  ),
  json: flag('print one JSON object for each event: started, repeated, done and summary'),
  maxOutput: parsed(
    '<size>',
    'a job fails if it prints more (default: 16G; at most 32M for JSON and tables)',
    sizeBytes,
  ),
  eta: flag('show progress also if standard error is no terminal'),
  bar: flag('like --eta, with a bar'),
  dryRun: flag('print the commands, and run nothing'),
});

const limitSettings = inGroup('Limits', {
  jobs: short(
    'j',
    parsed(
      '<n>',
      "jobs at the same time in the whole pool (default, or 0: as many as there are slots); 50% or -1 count from each machine's slots. With -S: jobs on each host (default: its CPUs; 0 means 250). With --on-all: machines at the same time",
      jobLimit,
    ),
  ),
  cpus: integer('<n>', 'slots that a job takes (default: 1)', { min: 1 }),
  delay: timerDuration('<seconds>', 'least time between the starts of two jobs', { minMs: 0 }),
  retries: withDefault(
    integer(
      '<n>',
      'attempts for a job whose program fails; attempts on lost and broken machines do not count',
      {
        min: 1,
      },
    ),
    1,
  ),
  halt: parsed(
    '<when>',
    'stop early: soon,fail=10% lets running jobs end, now,fail=1 does not; also success= and done=',
    parseHalt,
  ),
  time: time(
    'end a job after this time, with SIGTERM and 2 seconds later SIGKILL; with 10m..2h it runs again with twice as much, up to 2 hours. --retries does not apply',
  ),
  timeout: time('like --time, but --retries applies, as in GNU parallel'),
  memory: growing(
    '<size>',
    'send SIGKILL to a job that uses more memory (Linux; shared pages count once): 500M, or 2G..16G to try again with twice as much',
    sizeBytes,
  ),
  keep: withDefault(
    duration(
      '<seconds>',
      'how long a machine may be out of reach, while others answer, before its jobs run elsewhere; up to 10m',
      {
        minMs: 1_000,
      },
    ),
    defaultKeepMs,
  ),
});

/** Options of `rserpool run`. */
export const runSettings = {
  ...valueSettings,
  ...fileSettings,
  ...outputSettings,
  ...limitSettings,
  pool: withDefault(text('<name>', 'name of the pool'), scriptingPool),
  ...poolSettings,
  ...statusReportSettings,
};

export type RunValues = SettingValues<typeof runSettings>;

function jobLimit(text: string): Pick<RunJobsOptions, 'maxJobs' | 'jobsPerMachine'> {
  const number = Number.parseInt(text);
  if (/^\d+$/.test(text)) return { maxJobs: number === 0 ? Infinity : number };
  if (/^[1-9]\d*%$/.test(text)) return { jobsPerMachine: (slots) => Math.floor((slots * number) / 100) };
  if (/^[+-]\d+$/.test(text)) return { jobsPerMachine: (slots) => slots + number };
  throw new Error(`expected a number such as 4, -1 or 50%, got '${text}'`);
}

export const blockBytes = (text: string): number => sizeBytes(text, 1_000);

function sizeBytes(text: string, lowerCaseBase?: 1_000): number {
  const bytes = parseSizeBytes(text, lowerCaseBase);
  if (bytes !== undefined && bytes > 0) return bytes;
  throw new Error(`expected a size such as 500M or 2G, got '${text}'`);
}

/** A limit such as `2G`, or `2G..16G` if jobs that exceed it may try again with more. */
function growing(
  argument: string,
  description: string,
  parse: (text: string) => number,
): Setting<Limit, undefined> {
  return parsed(argument, description, (text) => {
    const [first = 0, largest = first, ...others] = text.split('..').map((each) => parse(each));
    if (others.length === 0 && largest >= first) return { first, largest };
    throw new Error(
      `expected one limit, or the first and the largest one with .. between them, got '${text}'`,
    );
  });
}
