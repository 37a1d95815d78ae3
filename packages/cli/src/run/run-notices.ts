import { hasOnlyPrivateMachines, hasOnlyThisMachine, isExported, type RunJobsOptions } from '@rserpool/jobs';
import { bringsMachines } from './pool-settings.ts';
import { envNames, namesFiles } from './run-options.ts';
import type { RunValues } from './run-settings.ts';

/** Where a command line may not do what a user of GNU parallel expects. */
export function* noticesFor(values: RunValues, options: RunJobsOptions): Generator<string> {
  const { wd, here, onAll, spread, spreadWords, dryRun } = values;
  const { ssh, workdir, env, setup, maxJobs } = options;
  if (/(^|\s)-(?!-will-cite|-no-notice|-gnu)/.test(process.env['PARALLEL'] ?? ''))
    yield 'the options in $PARALLEL are not read; put them on the command line, or into --config';
  const unset = envNames(values).filter((name) => !isExported(name, process.env));
  if (unset.length > 0) yield `--env leaves out what is neither exported nor a folder: ${unset.join(', ')}`;
  if (ssh === undefined || hasOnlyThisMachine(options)) return;
  if ((spread || spreadWords) && (ssh.logins.length > 1 || maxJobs === undefined))
    yield '-X and -m make as many jobs as -j says or this machine has CPUs, however many slots the hosts have';
  if (dryRun) return;
  const hasFiles = namesFiles(values);
  const expectsOwnFolder = values.return.length > 0 || (env ?? setup) !== undefined;
  if (wd === undefined && !expectsOwnFolder && (hasFiles || !here))
    yield "each job starts in a new folder on its host, which is removed afterwards; --wd '~' starts it in the home folder, and --wd ... ends this notice";
  if (workdir !== undefined && hasFiles && !onAll)
    yield `the files of jobs stay in ${workdir} on the hosts, also with --cleanup`;
}

/** Suggests `-S` once, to a user who has named neither machines nor a registrar. The run keeps waiting, since a registrar may be starting. */
export function adviceOnRegistrar(values: RunValues, tell: (text: string) => void): () => void {
  let isDue = !bringsMachines(values) && values.registrar.length === 0 && !values.announce;
  return () => {
    if (!isDue) return;
    isDue = false;
    tell(
      "found no registrar on this computer, and keeps waiting for one. Put '-S :' before the command to run the jobs here, or '-S host1,host2' to run them through ssh",
    );
  };
}

/** Names the remedy once, when a job has met a full disk. */
export function adviceOnSpace(
  options: RunJobsOptions,
  tell: (text: string) => void,
): NonNullable<RunJobsOptions['onRepeat']> {
  let isDue = hasOnlyPrivateMachines(options);
  return (_, { text }) => {
    if (!isDue || !/no space left|EDQUOT/.test(text)) return;
    isDue = false;
    tell('--tmpdir moves the folders of jobs to a larger disk, and --shared-file saves copies of an input');
  };
}
