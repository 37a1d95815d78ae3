import { hostname } from 'node:os';
import type { Log } from '@rserpool/pool';
import { FairSlots } from '../engine/fair-slots.ts';
import { Access } from './access.ts';
import { JobRunner } from './job-runner.ts';
import type { JobWorkshop } from './job-session.ts';
import { ScratchSpace } from './scratch-space.ts';

interface WorkshopOptions {
  /** Job slots. */
  readonly jobs: number;
  readonly rule: Access['rule'];
  /** What users call the machine. Default: its host name. */
  readonly host?: string;
  readonly tmpdir?: string;
  readonly log: Log;
}

/** What a machine needs to run jobs, whether it is in the pool of registrars or in that of one run. */
export function newWorkshop({ jobs, rule, host = hostname(), log, tmpdir }: WorkshopOptions): JobWorkshop {
  const scratch = new ScratchSpace(tmpdir);
  return {
    host,
    scratch,
    access: new Access(rule, scratch.key, log),
    runner: new JobRunner(scratch),
    slots: new FairSlots(jobs),
    log,
    reportLoad: () => undefined,
  };
}

/**
 * A machine without usable scratch space leaves its pool.
 * @param onChange gets the problem when it begins, and undefined when it is over
 */
export function scratchCheck(
  scratch: ScratchSpace,
  onChange: (problem: string | undefined) => void,
): () => boolean {
  let wasUsable = true;
  return () => {
    const problem = scratch.problem();
    const isUsable = problem === undefined;
    if (isUsable !== wasUsable) onChange(problem);
    if (!isUsable) scratch.clearCaches();
    return (wasUsable = isUsable);
  };
}
