import { ErrorCode, NodeHost, RSerPoolError, silent } from '@rserpool/pool';
import type { Host, PoolUser } from '@rserpool/pool';
import { decodeJobMessage, encodeJobMessage } from './job-messages.ts';
import { JobQueue } from './job-queue.ts';
import type { Arrival, QueuedJob } from './job-queue.ts';
import { RequestedJob } from './requested-job.ts';
import { calcAppPool } from './service.ts';

export interface CalcAppUserOptions {
  readonly user: PoolUser;
  /** Default: {@link calcAppPool}. */
  readonly pool?: string;
  readonly arrivals: Iterable<Arrival>;
  /** Time between keep-alives, and how long an element may take to answer anything. Default 5,000, as in RSPLIB. */
  readonly keepAliveMs?: number;
  /** Gives up when no element has accepted a job for this long. Default 30,000. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
  readonly onCompleted: (job: CompletedJob) => void;
}

/** The handling time is the sum of the three times before it. */
export interface CompletedJob {
  /** 1 for the first arrival. */
  readonly jobId: number;
  readonly calculations: number;
  /** Behind earlier jobs of this user. */
  readonly queueingMs: number;
  /** Until an element has accepted it. */
  readonly startupMs: number;
  /** Includes failovers. */
  readonly processingMs: number;
  readonly handlingMs: number;
  /** The elements that have accepted it: one more for each failover. */
  readonly elementIds: readonly number[];
}

/**
 * A user of the calculation service: has its jobs done one after the other, each in a session of its own.
 * @throws RSerPoolError if a job finds no element before the deadline; aborted
 */
export async function runCalcAppUser(options: CalcAppUserOptions): Promise<void> {
  const { arrivals, signal, onCompleted } = options;
  signal?.throwIfAborted();
  const host = new NodeHost(silent);
  await new Promise<void>((resolve, reject) => {
    const end = (error?: unknown): void => {
      queue.stop();
      signal?.removeEventListener('abort', abort);
      if (error === undefined) resolve();
      else reject(RSerPoolError.from(error));
    };
    const abort = (): void => end(new RSerPoolError(ErrorCode.aborted, 'the user was stopped'));
    const queue: JobQueue = new JobQueue(host, arrivals, {
      onTurn: (job) =>
        void calculate(host, job, options)
          .then(onCompleted)
          .then(() => queue.next(), end),
      onEnd: end,
    });
    signal?.addEventListener('abort', abort);
  });
}

async function calculate(host: Host, job: QueuedJob, options: CalcAppUserOptions): Promise<CompletedJob> {
  const { user, pool = calcAppPool, keepAliveMs = 5_000, deadlineMs = 30_000, signal } = options;
  const timeouts = { requestTimeoutMs: keepAliveMs, keepAliveMs, keepAliveTimeoutMs: keepAliveMs };
  const beganAtMs = host.nowMs();
  // An unknown pool is a mistake at the first job. Later it means that all elements are restarting.
  const session = await user.openSession(pool, {
    commits: false,
    resend: false,
    timeoutMs: deadlineMs,
    waitForPool: job.jobId > 1,
    signal,
  });
  const elementIds: number[] = [];
  let acceptedAtMs = 0;
  await new Promise<void>((resolve, reject) => {
    // The session's own deadline would not notice elements that answer, but never accept.
    const awaitAcceptance = () => host.setTimer(deadlineMs, () => session.abort());
    let deadline = awaitAcceptance();
    let isAccepted = false;
    const requested: RequestedJob = new RequestedJob(host, job, timeouts, {
      send: (type) => void engine.send(encodeJobMessage(type, job)),
      failover: (how) => engine.failover(how),
      onAccepted() {
        deadline.cancel();
        isAccepted = true;
        if (elementIds.push(session.state.element?.elementId ?? 0) === 1) acceptedAtMs = host.nowMs();
      },
      onCompleted: resolve,
    });
    const ignore = (): void => undefined;
    const engine = session.carry({
      onMessage({ data }) {
        const message = decodeJobMessage(data);
        if (message !== undefined) requested.onMessage(message.type, message);
      },
      onFailover() {
        requested.onDisconnected();
        if (isAccepted) deadline = awaitAcceptance();
        isAccepted = false;
      },
      onResumed: (event) => requested.onConnected(event),
      onClosed({ code }) {
        requested.onDisconnected();
        deadline.cancel();
        const text = `pool '${pool}': no server has accepted job ${job.jobId}`;
        if (code === 'state-refused') reject(new RSerPoolError(code, `${text}: ${session.obstacle.text}`));
        else reject(new RSerPoolError(ErrorCode.noElement, `${text} within ${deadlineMs} ms`));
      },
      onOpen: ignore,
      onCookie: ignore,
      onCookieRejected: ignore,
      onWritable: ignore,
    });
    requested.onConnected({ cookieEchoed: false });
  });
  const endedAtMs = host.nowMs();
  void session.close();
  return {
    jobId: job.jobId,
    calculations: job.calculations,
    queueingMs: beganAtMs - job.arrivedAtMs,
    startupMs: acceptedAtMs - beganAtMs,
    processingMs: endedAtMs - acceptedAtMs,
    handlingMs: endedAtMs - job.arrivedAtMs,
    elementIds,
  };
}
