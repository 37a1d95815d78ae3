// What `run` does where releases differ. The switch chooses the row, or else the job log that is continued.
import { rulesOf } from '@rserpool/pool/internal';
import type { RuleTable, SwitchOptions } from '@rserpool/pool/internal';
import type { HistoryOptions } from '../client/job-history.ts';
import type { PlanOptions } from '../client/job-plan.ts';
import type { ReporterOptions } from '../client/job-reporter.ts';
import type { RunOptions } from '../client/pool-run.ts';
import { recordedMeaning } from '../client/sent-file.ts';
import type { MachineOptions } from '../private-pool/machines.ts';
import { earlierRequest } from './earlier-settings.ts';

export interface RunRules {
  /** The name of the row in the file beside a job log. */
  readonly meaning: keyof RuleTable<unknown>;
  /** Command lines are read by earlier-jobs.ts, and run by earlier-settings.ts. */
  readonly readsEarlierLines: boolean;
  /** A log that records no meaning is examined by log-origin.ts. */
  readonly guessesOrigin: boolean;
  /** `--retries` applies to `--timeout`. */
  readonly retriesTimeouts: boolean;
  /** What a machine makes of the requests of 0.1's clients. */
  readonly adaptVersion1?: RunOptions['adaptRequest'];
  readonly adaptSlurm?: (slurm: MachineOptions['slurm']) => MachineOptions['slurm'];
  /** Defaults for the options of a run. */
  readonly options?: Partial<RunOptions & HistoryOptions & PlanOptions & ReporterOptions>;
}

export const defaultRules: RunRules = {
  meaning: '0.3',
  readsEarlierLines: false,
  guessesOrigin: true,
  retriesTimeouts: true,
};

const table: RuleTable<RunRules> = {
  '0.1': {
    meaning: '0.1',
    readsEarlierLines: true,
    guessesOrigin: true,
    retriesTimeouts: false,
    adaptVersion1: earlierRequest,
  },
  '0.2': {
    meaning: '0.2',
    readsEarlierLines: false,
    guessesOrigin: false,
    retriesTimeouts: false,
    adaptSlurm: inRegistrarsPool,
    options: {
      trustsLog: true,
      endsSilentJobs: true,
      isTerse: true,
      printsPlannedCommand: true,
      adaptRequest: (request) => ({ ...request, returnsFailed: undefined }),
      adaptAttempt: ({ jobsThatFit, ...attempt }) =>
        jobsThatFit === undefined ? attempt : { ...attempt, outcome: 'lost', isBroken: true },
    },
  },
  '0.3': defaultRules,
};

export function runRulesOf(options: SwitchOptions, jobLog?: string): RunRules {
  return rulesOf({ ...table, '0.3': recordedRules(jobLog) ?? defaultRules }, options);
}

export function recordedRules(jobLog: string | undefined): RunRules | undefined {
  const recorded = jobLog === undefined ? undefined : recordedMeaning(jobLog);
  return Object.values(table).find(({ meaning }) => meaning === recorded);
}

/** Machines of Slurm still connect to a run that has no registrar, or that names a port for them. */
function inRegistrarsPool(slurm: MachineOptions['slurm']): MachineOptions['slurm'] {
  if (slurm === undefined) return undefined;
  if ('command' in slurm) return { asksAsGiven: true, ...slurm };
  const { elements, options, checkIntervalMs, asksAsGiven = true, fallback, listen } = slurm;
  if (fallback === undefined || listen !== undefined) return slurm;
  return { elements, options, checkIntervalMs, asksAsGiven, command: fallback };
}
