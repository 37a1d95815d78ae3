import type { Message, ServedSession, ServedSessionHandler } from '@rserpool/pool-engine';
import { ServedJob } from '@rserpool/services/calcapp';
import type { Job, JobElement, JobMessageType, UserLink } from '@rserpool/services/calcapp';
import { JobMessage } from './job-message.ts';
import type { Connection } from './network.ts';
import type { Simulation } from './simulation.ts';

/** Connects the element's side of the calculation service to a session, and counts the work that is saved. */
export class JobSession implements ServedSessionHandler, UserLink {
  readonly #simulation: Simulation;
  readonly #job: ServedJob;
  readonly #session: ServedSession;
  readonly #connection: Connection<Message>;
  readonly #working: Set<JobSession>;
  #beganAtMs = 0;
  #savedCalculations = 0;

  /** @param working has this session while its job runs */
  constructor(
    simulation: Simulation,
    element: JobElement,
    session: ServedSession,
    connection: Connection<Message>,
    working: Set<JobSession>,
  ) {
    this.#simulation = simulation;
    this.#job = new ServedJob(element, this);
    this.#session = session;
    this.#connection = connection;
    this.#working = working;
  }

  onState(cookie: Uint8Array): void {
    if (!this.#connection.isDown) this.#job.onState(cookie);
  }

  onStateRefused(): void {
    throw new Error('a state cookie was refused');
  }

  onMessage(message: Message): void {
    const { type, job } = JobMessage.of(message);
    if (!this.#connection.isDown) this.#job.onMessage(type, job);
  }

  onWritable(): void {
    // Nothing waits to be sent.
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
    this.#session.send(new JobMessage(type, job));
  }

  saveState(cookie: Uint8Array): void {
    if (this.#simulation.scenario.mode === 'exact') this.#countSaved(this.#job.doneHere);
    this.#session.sendCookie(cookie);
  }

  reject(): void {
    this.#session.reject();
  }

  /** In fast mode: counts what cookies would have covered. */
  account(): void {
    const { mode, calculationsPerCookie } = this.#simulation.scenario;
    const { doneHere } = this.#job;
    if (mode === 'fast') this.#countSaved(doneHere - (doneHere % calculationsPerCookie));
  }

  /** The element leaves: its user goes on elsewhere from here. */
  handOver(): void {
    this.#countSaved(this.#job.doneHere);
    this.#job.save();
    this.#job.stop();
    this.#session.close();
  }

  /** The element vanishes, in fast mode, after {@link account}: the user gets the last cookie, and misses a keep-alive. */
  vanish(): void {
    const { sessionKeepAliveMs, sessionKeepAliveTimeoutMs } = this.#simulation.scenario;
    if (this.#savedCalculations > 0) this.#job.save(this.#savedCalculations);
    const sinceMs = this.#beganAtMs + this.#connection.delayMs; // when the user heard that the request is accepted
    this.#connection.missKeepAlives(sinceMs, sessionKeepAliveMs, sessionKeepAliveTimeoutMs);
  }

  #countSaved(doneHere: number): void {
    this.#simulation.counts.savedCalculations += doneHere - this.#savedCalculations;
    this.#savedCalculations = doneHere;
  }
}
