import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { isAbsolute, resolve, sep } from 'node:path';
import { type CommandLine, isExported, type RunJobsOptions, splitCommandLine } from '@rserpool/jobs';
import { wrongOption } from '../settings/option-file.ts';
import { bringsMachines, poolOptions, usesSsh } from './pool-settings.ts';
import { blockBytes, type RunValues } from './run-settings.ts';

/** Options that would be ignored beside another one, or would not mean what they mean to GNU parallel. */
const forValues = [
  'values for the command',
  '--colsep',
  '--csv',
  '-0',
  '-d',
  '-n',
  '-X, -m or --xargs',
  '--skip-first-line',
  '--trim',
  '--shuf',
] as const;
const conflicts: Readonly<Partial<Record<Given, readonly Given[]>>> = {
  '--pipe': [...forValues, 'no command', '--on-all', '-N0', '--halt with %'],
  '--on-all': [...forValues, 'no command', '--joblog', '-N', '--header', '--return', '--halt', '--slurm'],
  '--wd': ['--env or --setup', '--basefile or --transferfile', '--return'],
  '--ungroup': ['--line-buffer', '--json'],
  '--line-buffer': ['--json'],
  '-n': ['-N'],
  '-0': ['-d'],
  '-q': ['no command'],
};

type Given = keyof ReturnType<typeof givenOptions>;

function givenOptions(values: RunValues, words: readonly string[]) {
  const { command, sources } = splitCommandLine(words);
  return {
    'values for the command': sources.length + values.argFile.length > 0,
    'no command': command === '',
    '--pipe': values.pipe,
    '--on-all': values.onAll,
    '--colsep': values.colsep,
    '--csv': values.csv,
    '--header': values.header,
    '--trim': values.trim,
    '--shuf': values.shuf,
    '--skip-first-line': values.skipFirstLine,
    '-0': values.null,
    '-d': values.delimiter,
    '-q': values.quote,
    '-n': values.maxArgs,
    '-N': values.maxReplaceArgs,
    '-N0': values.maxReplaceArgs === 0,
    '-X, -m or --xargs': values.spreadWords || values.spread || values.xargs,
    '--joblog': values.joblog,
    '--return': values.return.length > 0,
    '--halt': values.halt,
    '--halt with %': values.halt?.isPercent,
    '--ungroup': values.ungroup,
    '--line-buffer': values.lineBuffer,
    '--json': values.json,
    '--slurm': values.slurm,
    '--wd': workdirOf(values),
    '--env or --setup': values.setup ?? values.env.some(isFolder),
    '--basefile or --transferfile':
      [...values.basefile, ...values.sharedFile, ...values.transferfile].length > 0,
  };
}

/** @throws CommandError usage if options contradict each other */
export function checkOptions(values: RunValues, words: readonly string[]): void {
  const entries = Object.entries(givenOptions(values, words));
  const given = new Set(
    entries.filter(([, value]) => value !== undefined && value !== false).map(([name]) => name),
  );
  // The run's own workers put files into the folder of --wd. The machines of a standing pool do not.
  const isAllowed = (option: string, other: Given): boolean =>
    option === '--wd' && other !== '--env or --setup' && usesSsh(values);
  for (const [option, others] of Object.entries(conflicts)) {
    const wrong = given.has(option)
      ? others.find((other) => given.has(other) && !isAllowed(option, other))
      : undefined;
    const advice = option === '--wd' ? '; without --wd, files travel to a new folder for each job' : '';
    if (wrong !== undefined) throw wrongOption(option, `cannot be used with ${wrong}${advice}`);
  }
  if ((values.resume || values.resumeFailed) && values.joblog === undefined)
    throw wrongOption('--resume', 'expected also --joblog');
  if (values.trustLog && values.joblog === undefined)
    throw wrongOption('--trust-log', 'expected also --joblog');
  if ((values.recstart ?? values.recend) !== undefined && !values.pipe)
    throw wrongOption(values.recstart === undefined ? '--recend' : '--recstart', 'expected also --pipe');
  if (values.tmpdir !== undefined && !bringsMachines(values))
    throw wrongOption(
      '--tmpdir',
      'expected also -S or --slurm; use --var TMPDIR=FOLDER for the temporary files of jobs',
    );
  if (values.joblog === '-') throw wrongOption('--joblog', 'expected a file; --json prints the same facts');
  if (values.env.filter(isFolder).length > 1) throw wrongOption('--env', 'expected one folder');
}

export function commandLineOf(values: RunValues, words: readonly string[]): CommandLine {
  const variables = envNames(values);
  if (variables.includes('_'))
    throw wrongOption('--env', "expected a name, got '_'; --here sends the whole environment");
  const unknown = variables.find(
    (name) => !isExported(name, process.env) && (values.setup !== undefined || !/^[A-Za-z_]\w*$/.test(name)),
  );
  if (unknown !== undefined)
    throw wrongOption(
      '--env',
      `expected a folder, or an exported variable or function, got '${unknown.replace(/=.+/s, '=…')}'`,
    );
  const eachBlock = values.pipe
    ? {
        blockBytes: blockBytes(values.block),
        recordStart: unescaped(values.recstart),
        recordEnd: unescaped(values.recend),
      }
    : undefined;
  return {
    words,
    argFiles: values.argFile,
    delimiter: values.null ? '\0' : unescaped(values.delimiter),
    colsep: values.colsep,
    csv: values.csv,
    hasHeader: values.header !== undefined,
    trim: values.trim,
    skipsEmpty: values.skipEmpty,
    skipsFirstLine: values.skipFirstLine,
    isLinked: values.link,
    isShuffled: values.shuf,
    grouping: groupingOf(values),
    repeatsWords: values.spreadWords || values.maxReplaceArgs !== undefined,
    replace: values.placeholder,
    isQuoted: values.quote,
    inputs: values.transferfile.map(withSlashes),
    returns: values.return.map(withSlashes),
    tag:
      unescaped(values.tagstring) ?? (values.tag && !values.onAll ? (values.placeholder ?? '{}') : undefined),
    variables: [...variables.filter((name) => isExported(name, process.env)), ...values.var],
    each: values.onAll ? 'machine' : eachBlock,
  };
}

export function runOptionsOf(values: RunValues): RunJobsOptions {
  const [pool, workdir] = [poolOptions(values, values.pool), workdirOf(values)];
  const isRelative = values.wd !== undefined && !isAbsolute(values.wd) && !inHome.test(values.wd);
  return {
    ...pool,
    // GNU parallel's --nonall -k prints in the order of the names.
    ...(pool.ssh &&
      values.onAll &&
      values.keepOrder && {
        ssh: { ...pool.ssh, logins: pool.ssh.logins.toSorted((a, b) => (a.name < b.name ? -1 : 1)) },
      }),
    variablesAt: pool.ssh && loginVariables(pool.ssh.logins),
    ...values.jobs,
    isHere: values.here,
    workdir,
    makesWorkdir: isRelative,
    // A host that lacks a folder of this machine has probably not mounted it.
    isWorkdirRemote:
      workdir !== undefined &&
      (inHome.test(workdir) ||
        (usesSsh(values) && (namesFiles(values) || !(isRelative || isFolder(workdir))))),
    hasOwnFolder: values.wd === '...',
    tmpdir: values.tmpdir,
    basefiles: [...values.basefile, ...values.sharedFile].map(withSlashes),
    sharedFiles: values.sharedFile.map(withSlashes),
    env: values.env.find(isFolder),
    setup: values.setup,
    cpus: values.cpus,
    delayMs: values.delay,
    retries: values.retries,
    halt: values.halt,
    time: values.time ?? values.timeout,
    retriesTimeouts: values.time === undefined,
    memory: values.memory,
    keepMs: values.keep,
    keepOrder: values.keepOrder,
    tag: values.tag,
    verbose: values.printCommand,
    announces: values.verbose,
    live: values.ungroup ? 'byte' : values.lineBuffer ? 'line' : undefined,
    jobLog: logPath(values),
    skipsFailed: values.resume && !values.resumeFailed,
    skipsChecks: values.trustLog,
    changeAdvice: 'if that change does not matter, start again with --trust-log, which keeps finished jobs',
    results: values.results?.replaceAll(values.placeholder ?? '{}', '{}'),
    json: values.json,
    maxOutputBytes: values.maxOutput,
    isDryRun: values.dryRun,
    readAhead: values.bar || values.eta ? 50_000 : undefined, // to know how many there are
  };
}

/** As GNU parallel sets them. */
function loginVariables(logins: NonNullable<RunJobsOptions['ssh']>['logins']): RunJobsOptions['variablesAt'] {
  const hosts = new Map(logins.map(({ name, words }) => [name, words.at(-1)]));
  return (name) => ({ PARALLEL_SSHLOGIN: name, PARALLEL_SSHHOST: hosts.get(name) ?? name });
}

export const envNames = ({ env }: RunValues): readonly string[] =>
  env.filter((name) => !isFolder(name)).flatMap((names) => names.split(','));

export const namesFiles = (values: RunValues): boolean =>
  [values.basefile, values.sharedFile, values.transferfile, values.return].flat().length > 0;

function groupingOf({
  maxArgs,
  maxReplaceArgs,
  xargs,
  spread,
  spreadWords,
  jobs,
}: RunValues): CommandLine['grouping'] {
  const rows = maxArgs ?? maxReplaceArgs;
  if (!spread && !spreadWords) return rows === undefined && !xargs ? undefined : { rows };
  // Not the slots of the pool: a run that is continued must make the same commands.
  const cpus = availableParallelism();
  return { rows, spread: Math.max(1, jobs?.maxJobs ?? jobs?.jobsPerMachine?.(cpus) ?? cpus) };
}

const inHome = /^~(\/|$)/;

/** `...` is GNU parallel's name for a temporary folder. */
function workdirOf({ wd }: RunValues): string | undefined {
  if (wd === undefined || wd === '...') return undefined;
  if (/\{.*\}/.test(wd))
    throw wrongOption('--wd', `expected one folder for all jobs; begin the command with cd ${wd} &&`);
  if (inHome.test(wd)) return wd;
  const path = wd.startsWith('/') ? wd : resolve(wd);
  if (path.startsWith('/') && wd !== '') return path;
  throw wrongOption('--wd', `expected a folder of the machines, got '${wd === '' ? '' : path}'`);
}

/** `+log` adds to `log`, as all logs are added to. A stored log may have the sign in its name. */
function logPath({ joblog: path, dryRun, resume, resumeFailed }: RunValues): string | undefined {
  if (dryRun && !resume && !resumeFailed) return undefined;
  return path === undefined || statSync(path, { throwIfNoEntry: false }) !== undefined
    ? path
    : path.replace(/^\+/, '');
}

export const isFolder = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const withSlashes = (path: string): string => path.replaceAll(sep, '/');

/** `\t`, `\n`, `\r` and octal numbers, as in printf. */
function unescaped(text: string | undefined): string | undefined {
  return text?.replace(
    /\\([tnr]|[0-7]{1,3})/g,
    (_, code: string) =>
      ({ t: '\t', n: '\n', r: '\r' })[code] ?? String.fromCharCode(Number.parseInt(code, 8)),
  );
}
