import { PoolUserEngine, SessionEngine } from '@rserpool/pool-engine';
import type {
  ElementSelector,
  FailoverCompleted,
  FailoverStarted,
  Message,
  Selection,
  SessionClosed,
  SessionEngineOptions,
  SessionHandler,
  Timer,
} from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import { JobQueue, RequestedJob, arrivalsOf, rejectionPauseMs } from '@rserpool/services/calcapp';
import type { JobMessageType, JobTimeouts, PoolLink, QueuedJob } from '@rserpool/services/calcapp';
import type { PoolHandle } from '@rserpool/wire';
import type { VirtualHost } from '@rserpool/virtual-network';
import { JobMessage, calculationPool } from './job-message.ts';
import { Machine, SilentHost } from './network.ts';
import type { Connection } from './network.ts';
import type { LoggedRequest, RequestOutcome } from './request-log.ts';
import { requestIntervalMs, sendsKeepAlives } from './scenario.ts';
import type { Simulation } from './simulation.ts';

/** A pool user: requests arrive at random, and wait until those before them are completed. */
export class QueueingUser {
  readonly simulation: Simulation;
  readonly machine: Machine;
  readonly host: VirtualHost;
  readonly engine: PoolUserEngine;
  readonly timeouts: JobTimeouts;
  readonly queue: JobQueue;
  /** Whether it behaves like the papers' users, instead of like a client with default options. */
  readonly isPaper: boolean;
  /** Only if requests are logged: those that are not completed, and how far each has come. */
  readonly #open = new Map<QueuedJob, Pick<LoggedRequest, 'server' | 'failovers'>>();

  constructor(simulation: Simulation, lan: number, address: string) {
    const { clock, scenario } = simulation;
    this.simulation = simulation;
    this.machine = new Machine(address, lan);
    this.host = new SilentHost(clock, `user ${address}`, this.machine);
    this.timeouts = {
      requestTimeoutMs: scenario.requestTimeoutMs,
      keepAliveMs: sendsKeepAlives(scenario) ? scenario.sessionKeepAliveMs : Infinity,
      keepAliveTimeoutMs: scenario.sessionKeepAliveTimeoutMs,
    };
    const isPaper = scenario.profile === 'paper' && scenario.session === 'plain';
    this.isPaper = isPaper;
    this.engine = new PoolUserEngine(
      Object.assign(this.host, { connectRegistrar: simulation.asap.connector(this.machine) }),
      {
        registrars: simulation.registrarsOf(lan),
        policies: simulation.policies,
        requestTimeoutMs: 5_000,
        maxRequestRetransmissions: 3,
        staleCacheMs: scenario.staleCacheMs,
        ...(isPaper && scenario.staleCacheMs === 0 && { items: 1 }),
        ...(isPaper && { maxRetryDelayMs: 60_000 }), // RETRAN-MAX of RFC 5352
        ...(isPaper && { maxFailureReports: 1 }), // the fewest: it avoids elements that it remembers
      },
      () => undefined,
    );
    this.engine.start();
    this.queue = this.#produceRequests(address);
  }

  /** An element has accepted the request. */
  logAcceptance(job: QueuedJob, address: string | undefined): void {
    const before = this.#open.get(job);
    if (before === undefined) return;
    const failovers = before.server === 0 ? 0 : before.failovers + 1;
    this.#open.set(job, { server: this.simulation.elementNumberAt(address), failovers });
  }

  /** Requests that end in the warm-up are in no result, and so in no log. */
  logEnd(job: QueuedJob, outcome: RequestOutcome): void {
    const { clock, scenario, log } = this.simulation;
    const course = this.#open.get(job);
    this.#open.delete(job);
    if (course === undefined || clock.nowMs <= scenario.warmUpMs) return;
    log?.add({
      ...course,
      arrivalMs: job.arrivedAtMs - scenario.warmUpMs,
      sizeMs: (1_000 * job.calculations) / scenario.calculationsPerSecond,
      endMs: outcome === 'open' ? NaN : clock.nowMs - scenario.warmUpMs,
      outcome,
    });
  }

  logOpenRequests(): void {
    for (const job of this.#open.keys()) this.logEnd(job, 'open');
  }

  #produceRequests(address: string): JobQueue {
    const { clock, scenario } = this.simulation;
    // Streams of their own: runs with one seed have the same requests, whatever the policy is.
    const intervals = clock.randomStream(`arrivals ${address}`);
    const sizes = clock.randomStream(`sizes ${address}`);
    const meanIntervalMs = requestIntervalMs(scenario);
    const { calculationsPerRequest, requestSizes } = scenario;
    const arrivals = arrivalsOf(
      () => intervals.nextExponential(meanIntervalMs),
      () =>
        requestSizes === 'constant' ? calculationsPerRequest : sizes.nextExponential(calculationsPerRequest),
    );
    return new JobQueue(this.host, arrivals, {
      onArrival: (job) => {
        if (this.simulation.log !== undefined) this.#open.set(job, { server: 0, failovers: 0 });
        this.simulation.counts.offeredCalculations += job.calculations;
        this.simulation.counts.offeredRequests++;
      },
      onTurn: (job) => new RequestSession(this, job),
    });
  }
}

/** Connects the user's side of the calculation service to a session, and counts. */
class RequestSession implements SessionHandler, PoolLink {
  readonly #user: QueueingUser;
  readonly #job: QueuedJob;
  readonly #requested: RequestedJob;
  readonly #session: SessionEngine | CommitSessionEngine;
  readonly #beganAtMs: number;
  readonly #forgetful: ForgetfulSelector | undefined;
  #wasAccepted = false;
  /** The latest attempt to reach an element. */
  #connection: Connection<Message> | undefined;

  constructor(user: QueueingUser, job: QueuedJob) {
    this.#user = user;
    this.#job = job;
    this.#requested = new RequestedJob(user.host, job, user.timeouts, this);
    const { clock, sessions, scenario } = user.simulation;
    this.#beganAtMs = clock.nowMs;
    if (user.isPaper) this.#forgetful = new ForgetfulSelector(user.engine, user.host);
    const options: SessionEngineOptions = {
      host: user.host,
      poolHandle: calculationPool,
      selector: this.#forgetful ?? withoutCauses(user.engine),
      connectElement: (remote, handler) =>
        (this.#connection = sessions.connect(user.machine, remote, handler)),
      connectTimeoutMs: scenario.requestTimeoutMs,
      ...(user.isPaper && { avoidFailedElementMs: 0, retryDelayMs: { min: 200, max: 30_000 } }),
    };
    // Without commits, the job repeats its request itself, and only the RFCs' messages are sent.
    this.#session =
      scenario.session === 'commits'
        ? new CommitSessionEngine(options, this)
        : new SessionEngine({ ...options, resend: false, usesNotices: false }, this);
    this.#session.open();
  }

  onOpen(): void {
    this.#requested.onConnected({ cookieEchoed: false });
  }

  onResumed(event: FailoverCompleted): void {
    // A session with commits sends an uncommitted request again by itself.
    this.#requested.onConnected(
      this.#session instanceof CommitSessionEngine ? { cookieEchoed: true } : event,
    );
  }

  onMessage(message: Message): void {
    const { type, job } = JobMessage.of(message);
    this.#requested.onMessage(type, job);
  }

  onCookie(): void {
    // The session keeps it.
  }

  onCookieRejected(): void {
    throw new Error('a state cookie was rejected');
  }

  onFailover({ reason }: FailoverStarted): void {
    this.#requested.onDisconnected();
    if (reason === 'rejected') this.#forgetful?.pause();
  }

  onWritable(): void {
    // One message at a time.
  }

  onClosed({ code }: SessionClosed): void {
    if (code === 'closed') return; // the request was completed
    this.#user.simulation.counts.failedRequests++;
    this.#user.logEnd(this.#job, 'failed');
    this.#requested.onDisconnected();
    this.#user.queue.next();
  }

  send(type: JobMessageType): void {
    this.#session.send(new JobMessage(type, this.#job));
  }

  failover(options: { readonly unreachable: boolean }): void {
    // A failover on request is no loss for a session with commits, so the connection has to fail.
    if (this.#session instanceof CommitSessionEngine) this.#connection?.abort();
    else this.#session.failover(options);
  }

  onAccepted(): void {
    const { clock, counts } = this.#user.simulation;
    if (this.#wasAccepted) counts.failovers++;
    else {
      counts.startups++;
      counts.startupMs += clock.nowMs - this.#beganAtMs;
    }
    this.#wasAccepted = true;
    this.#user.logAcceptance(this.#job, this.#connection?.remote.addresses[0]);
  }

  onCompleted(): void {
    const { clock, counts } = this.#user.simulation;
    counts.completedCalculations += this.#job.calculations;
    counts.handlingTimesMs.push(clock.nowMs - this.#job.arrivedAtMs);
    this.#user.logEnd(this.#job, 'completed');
    this.#session.close();
    this.#user.queue.next();
  }
}

/**
 * The memory of the papers' users: none. It gives each element another identifier at each selection, so that a session does not know it again when it has
 * failed.
 */
class ForgetfulSelector implements ElementSelector {
  readonly #engine: PoolUserEngine;
  readonly #host: VirtualHost;
  #alias = 0;
  #elementId = 0;
  #pauseMs = 0;

  constructor(engine: PoolUserEngine, host: VirtualHost) {
    this.#engine = engine;
    this.#host = host;
  }

  /** An element has rejected the session. */
  pause(): void {
    this.#pauseMs = rejectionPauseMs(this.#host);
  }

  select(pool: PoolHandle, onResult: (selection: Selection) => void): Timer {
    const pauseMs = this.#pauseMs;
    if (pauseMs === 0) return this.#select(pool, onResult);
    this.#pauseMs = 0;
    let waiting = this.#host.setTimer(pauseMs, () => (waiting = this.#select(pool, onResult)));
    return { cancel: () => waiting.cancel() };
  }

  prepare(): void {
    // Business cards are not used.
  }

  reportFailure(pool: PoolHandle, failed: number): void {
    if (failed === this.#alias) this.#engine.reportFailure(pool, this.#elementId);
  }

  #select(pool: PoolHandle, onResult: (selection: Selection) => void): Timer {
    return this.#engine.select(pool, (selection) => {
      if (!selection.ok) {
        onResult(selection);
        return;
      }
      this.#elementId = selection.element.elementId;
      onResult({ ok: true, element: { ...selection.element, elementId: ++this.#alias } });
    });
  }
}

/** The simulated network cannot say why an element has failed: fast mode ends a connection where exact mode misses a keep-alive. */
function withoutCauses(engine: PoolUserEngine): ElementSelector {
  return {
    select: (...selection) => engine.select(...selection),
    prepare: (pool) => engine.prepare(pool),
    listAll: (...listing) => engine.listAll(...listing),
    rankingOf: (pool) => engine.rankingOf(pool),
    noteConnection: (...connection) => engine.noteConnection(...connection),
    reportFailure: (pool, elementId) => engine.reportFailure(pool, elementId),
  };
}
