import { PoolElementEngine } from '@rserpool/pool-engine';
import type { ChannelHandler } from '@rserpool/pool-engine';
import { SharedProcessor } from '@rserpool/services/calcapp';
import type { JobElement } from '@rserpool/services/calcapp';
import type { RandomStream, VirtualHost } from '@rserpool/virtual-network';
import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import { elementPolicy } from './element-policy.ts';
import type { ElementPolicy } from './element-policy.ts';
import { calculationPool } from './job-message.ts';
import { JobSession } from './job-session.ts';
import { Machine, SilentHost } from './network.ts';
import type { Connection } from './network.ts';
import { headStartsMs, sendsCookies, sendsKeepAlives } from './scenario.ts';
import type { Simulation } from './simulation.ts';

/** A place in the pool. When its process fails or shuts down, a new one with another port and identifier takes over at once. */
export class CalculationElement {
  readonly simulation: Simulation;
  readonly lan: number;
  readonly address: string;
  readonly random: RandomStream;
  /** Relative to other elements; 1 is the mean. */
  readonly speed: number;
  readonly maxRequests: number;
  readonly policy: ElementPolicy;
  isRetired = false;
  #process: ElementProcess;
  #starts = 0;

  constructor(simulation: Simulation, lan: number, address: string, speed: number) {
    const { scenario, clock } = simulation;
    this.simulation = simulation;
    this.lan = lan;
    this.address = address;
    this.speed = speed;
    this.maxRequests = Math.max(1, Math.round(speed * scenario.maxRequests));
    const capacity = speed * scenario.calculationsPerSecond;
    this.policy = elementPolicy(scenario, { maxSessions: this.maxRequests, capacity });
    this.random = clock.randomStream(`failures ${address}`);
    this.#process = new ElementProcess(this, this.#starts++);
  }

  /** Counts everything until now. */
  account(): void {
    this.#process.account();
  }

  /** Ends it for good. */
  retire(isClean: boolean): void {
    this.isRetired = true;
    this.#process.end(isClean);
  }

  onProcessGone(): void {
    if (!this.isRetired) this.#process = new ElementProcess(this, this.#starts++);
  }
}

/** A pool element with the calculation service, from its start to its end. */
class ElementProcess implements JobElement {
  readonly host: VirtualHost;
  readonly processor: SharedProcessor;
  readonly calculationsPerCookie: number;
  readonly #element: CalculationElement;
  readonly #machine: Machine;
  readonly #engine: PoolElementEngine;
  readonly #sessions = new Set<JobSession>();
  readonly #stopListening: () => void;
  #toRegistrar: Connection<AsapMessage> | undefined;
  #registeredAtMs: number | undefined;
  #hasEnded = false;
  #accountedAtMs: number;
  #accountedCalculations = 0;

  constructor(element: CalculationElement, start: number) {
    const { scenario, sessions, clock } = element.simulation;
    const { address, policy } = element;
    this.#element = element;
    this.#machine = new Machine(address, element.lan);
    this.host = new SilentHost(clock, `element ${address} ${start}`, this.#machine);
    this.#accountedAtMs = clock.nowMs;
    this.calculationsPerCookie = sendsCookies(scenario) ? scenario.calculationsPerCookie : Infinity;
    this.processor = new SharedProcessor(
      this.host,
      element.speed * scenario.calculationsPerSecond,
      (jobs) => {
        if (policy.hasLoad && !this.#hasEnded) this.#engine.updatePolicy(policy.at(jobs));
      },
    );
    const port = 1_024 + (start % 60_000);
    const transport: MessageTransport = { protocol: 'sctp', port, use: 'data-control', addresses: [address] };
    this.#stopListening = sessions.listen(transport, {
      machine: this.#machine,
      accept: (connection) => new JobSession(element.simulation, this, connection, this.#sessions).engine,
    });
    this.#engine = this.#createEngine(transport);
    this.#engine.start();
  }

  admits(): boolean {
    const { simulation, maxRequests, random } = this.#element;
    const { rejectedRequests } = simulation.scenario;
    if (this.#hasEnded || this.processor.size >= maxRequests) return false;
    return rejectedRequests === 0 || random.nextBetween(0, 1) >= rejectedRequests;
  }

  account(): void {
    if (this.#hasEnded) return;
    const { clock, counts } = this.#element.simulation;
    const { usedCalculations } = this.processor;
    counts.uptimeMs += (clock.nowMs - this.#accountedAtMs) * this.#element.speed;
    counts.usedCalculations += usedCalculations - this.#accountedCalculations;
    this.#accountedAtMs = clock.nowMs;
    this.#accountedCalculations = usedCalculations;
    for (const session of this.#sessions) session.account();
  }

  /** It leaves gracefully, or vanishes. */
  end(isClean: boolean): void {
    if (this.#hasEnded) return;
    this.account();
    this.#hasEnded = true;
    this.#stopListening();
    if (isClean) {
      for (const session of this.#sessions) session.handOver();
      this.#engine.stop();
    } else {
      if (!sendsKeepAlives(this.#element.simulation.scenario)) this.#computeSilence();
      this.#die();
    }
  }

  #createEngine(userTransport: MessageTransport): PoolElementEngine {
    const { simulation, lan, policy } = this.#element;
    const { scenario, asap, clock } = simulation;
    const asapTransport: MessageTransport = { ...userTransport, use: 'data' };
    const mayBeTakenOver = scenario.registrarMeanUptimeMs < Infinity;
    const engine = new PoolElementEngine(
      Object.assign(this.host, {
        connectRegistrar: (remote: MessageTransport, handler: ChannelHandler<AsapMessage>) =>
          (this.#toRegistrar = asap.connect(this.#machine, remote, handler)),
      }),
      {
        poolHandle: calculationPool,
        registrars: simulation.registrarsOf(lan),
        userTransport,
        ...(mayBeTakenOver && { asapTransport }),
        policy: policy.at(0),
        minimumReregistrationIntervalMs: scenario.loadReportIntervalMs,
        registrationTimeoutMs: 5_000,
        deregistrationTimeoutMs: 5_000,
        ...(scenario.profile === 'paper' && { maxRetryDelayMs: 60_000 }), // RETRAN-MAX of RFC 5352
      },
      ({ type }) => {
        if (type === 'registered' && this.#registeredAtMs === undefined) this.#onRegistered();
        else if (type === 'stopped') clock.setTimer(0, () => this.#die());
      },
    );
    if (mayBeTakenOver) asap.listen(asapTransport, { machine: this.#machine, accept: engine.acceptAsap });
    return engine;
  }

  #onRegistered(): void {
    const { simulation, random } = this.#element;
    const { clock, scenario } = simulation;
    this.#registeredAtMs = clock.nowMs;
    if (scenario.meanUptimeMs === Infinity) return;
    // Failures before the users start would only cost time.
    const uptimeMs = Math.max(0, headStartsMs - clock.nowMs) + random.nextExponential(scenario.meanUptimeMs);
    this.host.setTimer(uptimeMs, () => this.end(random.nextBetween(0, 1) < scenario.cleanShutdowns));
  }

  /** Computes what keep-alives would tell users and registrar. */
  #computeSilence(): void {
    const { scenario, computesElementKeepAlives } = this.#element.simulation;
    for (const session of this.#sessions) session.vanish();
    if (!computesElementKeepAlives || this.#toRegistrar === undefined) return;
    // The registrar heard of the element half a round trip before the element knew it.
    const sinceMs = (this.#registeredAtMs ?? this.host.nowMs()) - this.#toRegistrar.delayMs;
    this.#toRegistrar.missKeepAlives(
      sinceMs,
      scenario.elementKeepAliveMs,
      scenario.elementKeepAliveTimeoutMs,
    );
  }

  #die(): void {
    this.#machine.die();
    this.#element.onProcessGone();
  }
}
