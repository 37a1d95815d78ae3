import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, RSerPoolError } from 'rserpool';
import type { FailoverReason, PoolElementParameter, PoolUser } from 'rserpool';
import { Conversation, ConversationEnd, elementMessage } from '../conversation.ts';
import { JobQueue } from '../jobs/job-queue.ts';
import type { Job, JobLimits } from '../jobs/job-queue.ts';
import { JobSender } from './job-attempt.ts';
import type { Attempt } from './job-attempt.ts';
import { defaultKeepMs } from './pool-run.ts';
import type { RunOptions } from './pool-run.ts';
import { receiveGreeting } from '../rsplib/greeting.ts';
import { ScratchFolder } from './scratch-folder.ts';

/** An element that cannot be reached for this time is gone. */
const deadlineMs = 10_000;
/** Time between two questions whether a busy element has a place. */
const busyRetryMs = 1_000;

/**
 * Runs a job on every element that the pool has now.
 * @returns how many have failed
 * @throws RSerPoolError no-element, aborted
 */
export async function runOnAll(user: PoolUser, newJob: () => Job, options: RunOptions): Promise<number> {
  const { pool, directory, signal, tell, onRepeat, onEnd } = options;
  const elements = await membersOf(user, pool, signal);
  if (elements.length === 0)
    throw new RSerPoolError(
      ErrorCode.noElement,
      `no machine runs 'rserpool serve scripting' (pool '${pool}')`,
    );
  const scratch = new ScratchFolder(directory);
  const sender = new JobSender(options, scratch);

  const runAt = async (element: PoolElementParameter, job: Job): Promise<boolean> => {
    const queue = new JobQueue([job], options);
    const [address = 'an element'] =
      'addresses' in element.userTransport ? element.userTransport.addresses : [];
    for (let isFirst = true; queue.next() !== undefined; isFirst = false) {
      const attempt = await attemptAt(user, element, sender, { ...job, ...queue.limitsOf(job) }, options);
      if (signal.aborted) throw new RSerPoolError(ErrorCode.aborted, 'the run was aborted');
      if (attempt === 'busy') {
        if (isFirst) tell(`${address} is busy, and runs job ${job.seq} when it has a free place`);
        queue.ended(job, 'returned');
        await sleep(busyRetryMs, undefined, { signal });
      } else if (attempt === 'gone' || attempt.refusal !== undefined) {
        tell(`${address} ${attempt === 'gone' ? 'cannot be reached' : `refuses the job: ${attempt.text}`}`);
        return false;
      } else {
        const verdict = queue.ended(job, attempt.outcome);
        if (verdict === 'again') onRepeat(job, attempt);
        else {
          await onEnd(job, attempt);
          return verdict === 'accepted';
        }
      }
    }
    return false;
  };

  try {
    const succeeded = await Promise.all(elements.map((element) => runAt(element, newJob())));
    return succeeded.filter((hasSucceeded) => !hasSucceeded).length;
  } finally {
    scratch.remove();
  }
}

async function membersOf(
  user: PoolUser,
  pool: string,
  signal: AbortSignal,
): Promise<readonly PoolElementParameter[]> {
  for await (const members of user.watch(pool, { signal })) return members;
  return [];
}

async function attemptAt(
  user: PoolUser,
  element: PoolElementParameter,
  sender: JobSender,
  job: Job & JobLimits,
  { pool, signal, onStart, keepMs: silenceTimeoutMs = defaultKeepMs }: RunOptions,
): Promise<Attempt | 'busy' | 'gone'> {
  const session = await user.newSession(pool, { silenceTimeoutMs, deadlineMs, signal }, { first: element });
  let reason: FailoverReason | undefined;
  session.on('open', ({ elementId }) => {
    if (elementId !== element.elementId) session.abort(); // ours is gone, and this is another one
  });
  session.on('disconnect', (event) => {
    reason = event.reason;
    session.abort();
  });
  session.awaitReply(true);
  try {
    const conversation = new Conversation(session, elementMessage);
    const greeting = await receiveGreeting(session, conversation);
    if (greeting === undefined) return 'busy';
    const loss = { outcome: 'lost', text: `lost its machine ${greeting.host}` } as const;
    return await sender.attempt(
      job,
      conversation,
      greeting,
      () => onStart(job, greeting.host),
      () => loss,
    );
  } catch (thrown) {
    if (!(thrown instanceof ConversationEnd)) throw thrown;
    return reason === 'rejected' ? 'busy' : 'gone';
  } finally {
    session.abort();
  }
}
