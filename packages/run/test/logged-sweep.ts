import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runJobs } from '../src/run-jobs.ts';
import { element, newPool, registrars } from './job-pool.ts';

interface LoggedSweep {
  /** Edits the model first. @returns what the jobs print */
  readonly run: (values: string, compatibility?: '0.1' | '0.2') => Promise<string>;
  readonly directory: string;
  readonly jobLog: string;
  /** The file beside the log, which records its meaning. */
  readonly sent: string;
}

/** A command with a job log and the file `model`, in a new folder below `root`. */
export async function loggedSweep(
  root: string,
  command: string,
  basefiles = ['model'],
): Promise<LoggedSweep> {
  const [pool, directory] = [newPool(), mkdtempSync(join(root, 'sweep-'))];
  const jobLog = join(directory, 'log');
  await element(pool, { jobs: 1 });
  let edits = 0;
  const run: LoggedSweep['run'] = async (values, compatibility) => {
    writeFileSync(join(directory, 'model'), String(edits++));
    let printed = '';
    await runJobs(
      { words: [command, ':::', ...values.split(' ')] },
      {
        ...{ pool, directory, jobLog, basefiles, keepOrder: true },
        client: { registrars: registrars(), compatibility },
        write: (_, data) => Promise.resolve(void (printed += Buffer.from(data).toString())),
      },
    );
    return printed;
  };
  return { run, directory, jobLog, sent: join(directory, '.log.sent') };
}
