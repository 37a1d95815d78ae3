// A registrar for the tests of a file, elements that run jobs, and users that send them.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { JobReporter } from '../src/client/job-reporter.ts';
import { PoolRun } from '../src/client/pool-run.ts';
import type { RunOptions } from '../src/client/pool-run.ts';
import { serveScripting } from '../src/element/serve-scripting.ts';
import type { ScriptingServiceOptions } from '../src/element/serve-scripting.ts';
import { planJob } from '../src/engine/plan-jobs.ts';
import { remainingJobs } from './remaining-jobs.ts';

let registrar: Registrar;
let root: string;

/** Each test file calls this, because files can share this module. @returns a folder that is removed after the tests */
export function useJobPool(): string {
  root = mkdtempSync(join(tmpdir(), 'rserpool-run-test-'));
  beforeAll(async () => {
    const [port = 0] = await freePorts(1); // it stays ours during a restart
    registrar = await Registrar.start({ asap: `127.0.0.1:${port}`, enrp: '127.0.0.1:0' });
  });
  afterAll(async () => {
    await registrar.stop();
    rmSync(root, { recursive: true });
  });
  return root;
}

/** Its successor has the same address, and knows no element. */
export async function restartRegistrar(): Promise<Registrar> {
  const asap = registrar.asapAddress;
  await registrar.stop();
  return (registrar = await Registrar.start({ asap, enrp: '127.0.0.1:0' }));
}

let pools = 0;
export const newPool = (): string => `Run${++pools}`;
export const registrars = (): readonly string[] => [registrar.asapAddress];

export async function element(
  pool: string,
  options: Partial<ScriptingServiceOptions> = {},
): Promise<PoolElement> {
  const started = await serveScripting({ pool, jobs: 2, registrars: registrars(), ...options });
  onTestFinished(() => started.abort());
  return started;
}

interface Ran {
  readonly stdout: string;
  readonly stderr: string;
  readonly told: readonly string[];
  readonly directory: string;
  readonly state: PoolRun['state'];
}

/** Runs a command with each value, in a folder of its own. */
export async function run(
  pool: string,
  command: string,
  values: readonly string[],
  {
    jobLog,
    inputs = [],
    returns = [],
    tag = false,
    keepOrder = true,
    json = false,
    ...options
  }: Partial<RunOptions> & {
    jobLog?: string;
    inputs?: string[];
    returns?: string[];
    tag?: boolean;
    keepOrder?: boolean;
    json?: boolean;
  } = {},
): Promise<Ran> {
  const { directory = mkdtempSync(join(root, 'job-')) } = options;
  const all = values.map((value, index) =>
    planJob({ command, inputs, returns }, { seq: index + 1, values: [value], names: [] }),
  );
  const jobs = remainingJobs(
    all,
    jobLog !== undefined && existsSync(jobLog) ? readFileSync(jobLog, 'utf8') : '',
  );
  const written = { stdout: '', stderr: '' };
  const reporter = new JobReporter(jobs, {
    ...{ keepOrder, tag, jobLog, json },
    write: async (to, data) => {
      await sleep(50); // a slow reader
      written[to] += Buffer.from(data).toString();
    },
  });
  const user = new PoolUser({ registrars: registrars() });
  const told: string[] = [];
  const poolRun = new PoolRun(user, jobs, {
    ...{ pool, retries: 1, basefiles: [], signal: new AbortController().signal },
    ...{ directory, tell: (text) => told.push(text) },
    onStart: (job, host) => reporter.started(job, host),
    onRepeat: (job, attempt) => reporter.repeated(job, attempt),
    onEnd: (job, attempt) => reporter.ended(job, attempt),
    ...options,
  });
  try {
    await poolRun.run();
  } finally {
    await reporter.close();
    await user.close();
  }
  return { ...written, told, directory, state: poolRun.state };
}
