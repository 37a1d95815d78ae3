import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { Host, Message, ServedSessionHandler } from '@rserpool/pool-engine';
import { ServedCommitSession } from '@rserpool/pool-engine/internal';
import { ServedJob, jobCookie } from '@rserpool/services/calcapp';
import type { Job, JobElement, JobMessageType, UserLink } from '@rserpool/services/calcapp';
import { JobMessage, calculationPool } from './job-message.ts';
import type { Connection } from './network.ts';
import { sendsCookies } from './scenario.ts';
import type { Simulation } from './simulation.ts';

const ignore = (): void => undefined;

/** Connects the element's side of the calculation service to a session, and counts the work that is saved. */
export class JobSession implements ServedSessionHandler, UserLink {
  readonly engine: ServedSession | ServedCommitSession;
  readonly #simulation: Simulation;
  readonly #job: ServedJob;
  readonly #connection: Connection<Message>;
  readonly #working: Set<JobSession>;
  #beganAtMs = 0;
  #savedCalculations = 0;

  /** @param working has this session while its job runs */
  constructor(
    simulation: Simulation,
    element: JobElement & { readonly host: Host },
    connection: Connection<Message>,
    working: Set<JobSession>,
  ) {
    this.#simulation = simulation;
    this.#job = new ServedJob(element, this);
    this.#connection = connection;
    this.#working = working;
    const options = {
      host: element.host,
      poolHandle: calculationPool,
      seal: plainCookies,
      maxControlMessagesPerSecond: Infinity,
    };
    this.engine =
      simulation.scenario.session === 'commits'
        ? new ServedCommitSession(connection, options, this)
        : new ServedSession(connection, options, () => this);
  }

  // Nothing waits for these events.
  readonly onNewSession = ignore;
  readonly onSealFailed = ignore;
  readonly onWritable = ignore;
  readonly onMessagesEnded = ignore;
  readonly onCloseAcknowledged = ignore;

  onState(cookie: Uint8Array): void {
    if (!this.#connection.isDown) this.#job.onState(cookie);
  }

  onStateRefused(): void {
    throw new Error('a state cookie was refused');
  }

  onMessage(message: Message): void {
    const { type, job } = JobMessage.of(message);
    if (this.#connection.isDown) return;
    this.#job.onMessage(type, job);
    // With commits, the request is the user's only message.
    if (this.engine instanceof ServedCommitSession) this.engine.commit(1, { state: jobCookie(job, 0) });
  }

  onDown(): void {
    this.#working.delete(this);
    this.#job.stop();
  }

  send(type: JobMessageType, job: Job): void {
    if (type === 'accept') {
      this.#working.add(this);
      this.#beganAtMs = this.#simulation.clock.nowMs;
    } else if (type === 'complete') {
      this.#working.delete(this);
      this.#countSaved(this.#job.doneHere);
    }
    this.engine.send(new JobMessage(type, job));
  }

  saveState(cookie: Uint8Array): void {
    if (sendsCookies(this.#simulation.scenario)) this.#countSaved(this.#job.doneHere);
    if (this.engine instanceof ServedCommitSession) this.engine.checkpoint(cookie);
    else this.engine.sendCookie(cookie);
  }

  reject(): void {
    this.engine.reject();
  }

  /** Where cookies are not sent: counts what they would have covered. */
  account(): void {
    const { scenario } = this.#simulation;
    const { doneHere } = this.#job;
    if (!sendsCookies(scenario)) this.#countSaved(doneHere - (doneHere % scenario.calculationsPerCookie));
  }

  /** The element leaves: its user goes on elsewhere from here. */
  handOver(): void {
    this.#countSaved(this.#job.doneHere);
    this.#job.save();
    this.#job.stop();
    this.engine.close();
  }

  /** The element vanishes, after {@link account}: the user has the last cookie, and misses a keep-alive. */
  vanish(): void {
    const { scenario } = this.#simulation;
    if (!sendsCookies(scenario) && this.#savedCalculations > 0) this.#job.save(this.#savedCalculations);
    const sinceMs = this.#beganAtMs + this.#connection.delayMs; // when the user heard that the request is accepted
    this.#connection.missKeepAlives(sinceMs, scenario.sessionKeepAliveMs, scenario.sessionKeepAliveTimeoutMs);
  }

  #countSaved(doneHere: number): void {
    this.#simulation.counts.savedCalculations += doneHere - this.#savedCalculations;
    this.#savedCalculations = doneHere;
  }
}
