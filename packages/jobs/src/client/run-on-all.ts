import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { PoolElementParameter, PoolUser } from '@rserpool/pool';
import { JobQueue } from '../engine/job-queue.ts';
import type { Job } from '../engine/job-queue.ts';
import { JobSender } from './job-sender.ts';
import { asLastAttempt } from './attempt.ts';
import { defaultKeepMs, ElementSession } from './element-session.ts';
import type { RunOptions } from './pool-run.ts';
import { ScratchFolder } from './scratch-folder.ts';
import { SilenceWatch } from './silence-watch.ts';
import { Turns } from './turns.ts';

/** Time between two questions whether a busy element has a slot. */
const busyRetryMs = 1_000;

/**
 * Runs a job on every element that the pool has now.
 * @param flush prints what waits for a machine that has run nothing
 * @returns how many have failed
 * @throws RSerPoolError no-element, aborted
 */
export async function runOnAll(
  user: PoolUser,
  newJob: () => Job,
  options: RunOptions,
  flush?: () => Promise<void>,
): Promise<number> {
  const { pool, signal, tell, onRepeat, onEnd } = options;
  const elements = await membersOf(user, pool, signal);
  const scratch = new ScratchFolder(options);
  const sender = new JobSender(options, scratch);
  const watch = watchOf(user, elements, options);

  const runAt = async (element: PoolElementParameter, job: Job): Promise<boolean> => {
    const queue = new JobQueue([job], options);
    let hasTold = false;
    while (queue.next() !== undefined) {
      const session = await ElementSession.open(user, element, randomUUID(), options);
      const tellBusy = (): void => {
        if (!hasTold) tell(`${session.host} is busy, and runs job ${job.seq} when it has a free slot`);
        hasTold = true;
      };
      const turn = await session.nextTurn(tellBusy);
      const onTaken = (): void => options.onStart(job, session.host);
      const attempt =
        turn === 'ready'
          ? await watch.during(
              session,
              sender.attempt({ ...job, ...queue.limitsOf(job) }, session, 1, onTaken),
              (contact) => {
                if (contact === 'lost') session.giveUp(); // no other machine could do its job
              },
            )
          : turn;
      session.session.abort();
      if (signal.aborted) throw new RSerPoolError(ErrorCode.aborted, 'the run was aborted');
      if (attempt === 'busy') {
        tellBusy();
        queue.ended(job, 'returned');
        await sleep(busyRetryMs, undefined, { signal });
      } else if (attempt === 'gone' || !('outcome' in attempt) || attempt.refusal !== undefined) {
        tell(
          `${session.host} ${attempt === 'gone' ? 'cannot be reached' : `refuses the job: ${attempt.refusal ?? ''}`}`,
        );
        return false;
      } else {
        const { timeMs } = queue.limitsOf(job);
        const verdict = queue.ended(job, attempt.outcome);
        const keepsLimits = attempt.outcome === 'exceeded-time' && queue.limitsOf(job).timeMs === timeMs;
        if (verdict === 'again') onRepeat(job, { ...attempt, keepsLimits });
        else {
          await onEnd(job, asLastAttempt(attempt));
          return verdict === 'accepted';
        }
      }
    }
    return false;
  };

  try {
    const turns = new Turns(options.maxJobs ?? Infinity);
    const succeeded = await Promise.all(elements.map((each) => turns.take(() => runAt(each, newJob()))));
    await flush?.();
    return succeeded.filter((hasSucceeded) => !hasSucceeded).length;
  } finally {
    watch.stop();
    scratch.remove();
  }
}

function watchOf(
  user: PoolUser,
  elements: readonly PoolElementParameter[],
  options: RunOptions,
): SilenceWatch {
  const byId = new Map(elements.map((element) => [element.elementId, element]));
  return new SilenceWatch(options.keepMs ?? defaultKeepMs, {
    members: () => [...byId.keys()],
    known: () => [...byId.keys()],
    greets: async (elementId, withinMs) => {
      const element = byId.get(elementId);
      return element !== undefined && ElementSession.greets(user, element, withinMs, options);
    },
    tell: options.tell,
  });
}

async function membersOf(
  user: PoolUser,
  pool: string,
  signal: AbortSignal,
): Promise<readonly PoolElementParameter[]> {
  for await (const members of user.watch(pool, { signal })) {
    if (members.length > 0) return members;
    break;
  }
  throw new RSerPoolError(ErrorCode.noElement, `no machine runs 'rserpool serve scripting' (pool '${pool}')`);
}
