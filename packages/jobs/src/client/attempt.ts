import { defaultMaxDeliveryAttempts } from '@rserpool/pool-engine/internal';
import type { JobEnd, JobRequest } from '../conversation.ts';
import type { Outcome } from '../engine/job-queue.ts';
import type { JobOutput } from './job-output.ts';
import type { ReceivedFile } from './scratch-folder.ts';

/** How an attempt at a job has ended. */
export interface Attempt {
  readonly outcome: Outcome;
  /** For people: whose fault it was, and why. */
  readonly text: string;
  readonly host: string;
  readonly startedAtMs: number;
  /** Undefined if the element did not say how the job ended. */
  readonly end?: JobEnd;
  readonly files: readonly ReceivedFile[];
  readonly stdout: JobOutput;
  readonly stderr: JobOutput;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** The element does not run the jobs of this user. */
  readonly refusal?: string;
  /** The job is lost although its machine lives: the element has said that it cannot run it, or has broken the protocol. */
  readonly isBroken?: boolean;
  /** The disk of the machine is too small for more jobs of this run at once. */
  readonly jobsThatFit?: number;
  /** It has exceeded a limit, and the next attempt gets no more than it had. */
  readonly keepsLimits?: boolean;
}

/** An attempt that an element has taken. */
export interface TakenAttempt extends Pick<Attempt, 'host' | 'stdout' | 'stderr'> {
  readonly request: JobRequest;
  /** The number for `{%}`. */
  readonly slot: number;
  /** The files of the job, also if they are at their places without travelling. */
  readonly files: JobRequest['files'];
  /** Of the machine, as in the message `taken`. Only the first job of a session has them. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
}

/** Whether the machine has died, gone silent or lost its connection while it had the job. */
export function isLoss({ outcome, isBroken = false }: Attempt): boolean {
  return outcome === 'lost' && !isBroken;
}

/** The last attempt of a job that will not run again, as it is reported. */
export function asLastAttempt(attempt: Attempt): Attempt {
  if (!isLoss(attempt)) return attempt;
  const text = `${attempt.text}, and is not tried again, since it has lost ${defaultMaxDeliveryAttempts} machines (gave-up)`;
  return { ...attempt, outcome: 'gave-up', text };
}

/** What helps if the shell has found no program. */
function programAdvice({ workdir, replacesVariables = false }: JobRequest): string {
  if (workdir !== undefined)
    return replacesVariables ? ', although it had your PATH' : '; --here gives it your PATH';
  return `; --basefile sends your own${replacesVariables ? '' : ', and --here gives it this folder and your PATH'}`;
}

export function judge(
  { exitCode, signal, exceeded, missing, isSetup, problem }: JobEnd,
  request: JobRequest,
): Pick<Attempt, 'outcome' | 'text'> {
  const ending = signal === 0 ? `ended with exit code ${exitCode}` : `was killed by signal ${signal}`;
  if (isSetup === true) return { outcome: 'failed', text: `did not begin, because its set-up ${ending}` };
  if (exceeded === 'processes') return { outcome: 'failed', text: 'started too many processes' };
  if (exceeded !== undefined)
    return { outcome: `exceeded-${exceeded}`, text: `exceeded its limit of ${exceeded}` };
  if (exitCode === 127 && signal === 0)
    return { outcome: 'failed', text: `${ending} (no such program there${programAdvice(request)})` };
  if (signal !== 0 || exitCode !== 0) return { outcome: 'failed', text: ending };
  if (problem !== undefined) return { outcome: 'failed', text: `has no whole result (${problem})` };
  if (missing.length > 0) return { outcome: 'failed', text: `did not leave ${missing.join(', ')}` };
  return { outcome: 'succeeded', text: 'succeeded' };
}
