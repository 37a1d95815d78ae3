import { RegistrarEngine, defaultTimers } from '@rserpool/pool-engine';
import type { Message, PolicyRegistry } from '@rserpool/pool-engine';
import { VirtualClock } from '@rserpool/virtual-network';
import type { AsapMessage, EnrpMessage, MessageTransport } from '@rserpool/wire';
import { drawCapacities } from './capacities.ts';
import { CalculationElement } from './calculation-element.ts';
import { policiesOf } from './element-policy.ts';
import { Machine, Network, SilentHost } from './network.ts';
import { checkScenario } from './parameters.ts';
import { QueueingUser } from './queueing-user.ts';
import type { RequestLog } from './request-log.ts';
import { headStartsMs, scenarioOf, sum } from './scenario.ts';
import type { Scenario, TimedEvent } from './scenario.ts';
import { Counts, resultsOf } from './statistics.ts';
import type { Results } from './statistics.ts';
import { Replay } from './workload/replay.ts';

/** The virtual clock has no "never". */
const practicallyNeverMs = 1e11;
const asapPort = 3863;
const enrpPort = 9901;

/** Registrars, pool elements and pool users of the papers' experiments: the engines that ship, in virtual time. */
export class Simulation {
  readonly scenario: Scenario;
  readonly clock: VirtualClock;
  counts = new Counts();
  readonly policies: PolicyRegistry;
  readonly log: RequestLog | undefined;
  readonly sessions: Network<Message>;
  readonly asap: Network<AsapMessage>;
  readonly #enrp: Network<EnrpMessage>;
  readonly #elements: CalculationElement[] = [];

  constructor(scenario: Scenario, seed: number, log?: RequestLog) {
    this.log = log;
    this.scenario = scenario;
    this.clock = new VirtualClock(seed);
    this.policies = policiesOf(scenario);
    const { lanDelayMs, wanDelayMs, profile, failureDetectionMs } = scenario;
    const delayMs = (from: Machine, to: Machine): number =>
      lanDelayMs + wanDelayMs * Math.abs(from.lan - to.lan);
    const options = { delayMs, failureDetectionMs: profile === 'shipped' ? failureDetectionMs : Infinity };
    this.sessions = new Network(this.clock, options);
    this.asap = new Network(this.clock, options);
    this.#enrp = new Network(this.clock, options);
  }

  /** Whether registrars send no keep-alives to elements. This takes a single registrar that lives, so that it is clear who would send them since when. */
  get computesElementKeepAlives(): boolean {
    const { mode, profile, registrarsPerLan, registrarMeanUptimeMs } = this.scenario;
    return (
      mode === 'fast' && profile === 'paper' && registrarsPerLan === 1 && registrarMeanUptimeMs === Infinity
    );
  }

  /** Where the registrars of a LAN take pool elements and pool users. */
  registrarsOf(lan: number, port = asapPort): MessageTransport[] {
    return Array.from({ length: this.scenario.registrarsPerLan }, (_, index) =>
      transportOf(`10.${lan}.0.${1 + index}`, port),
    );
  }

  /** Runs it once. */
  run(): Results {
    const { scenario, clock } = this;
    const lans = scenario.elements.map((_, lan) => lan);
    const registrars = lans.flatMap((lan) =>
      this.registrarsOf(lan).map((asap) => this.#registrar(lan, asap)),
    );
    for (const registrar of registrars) registrar.start();
    clock.runFor(headStartsMs / 2);
    const capacities = clock.randomStream('capacities');
    for (const lan of lans) {
      const speeds = drawCapacities(scenario.capacities, scenario.elements[lan] ?? 0, capacities);
      for (const speed of speeds) this.#addElement(lan, speed);
    }
    clock.runFor(headStartsMs / 2);
    const users = lans.flatMap((lan) =>
      Array.from(
        { length: scenario.users[lan] ?? 0 },
        (_, index) =>
          new QueueingUser(this, lan, `10.${lan}.${2 + Math.floor(index / 250)}.${1 + (index % 250)}`),
      ),
    );
    for (const event of scenario.events.toSorted((one, other) => one.atMs - other.atMs))
      clock.setTimer(Math.max(0, scenario.warmUpMs + event.atMs - clock.nowMs), () => this.#happen(event));
    clock.runFor(scenario.warmUpMs - clock.nowMs);
    for (const element of this.#elements) element.account();
    this.counts = new Counts();
    clock.runFor(scenario.measuredMs);
    for (const element of this.#elements) element.account();
    for (const user of users) user.logOpenRequests();
    return resultsOf(
      this.counts,
      scenario.calculationsPerSecond,
      sum(scenario.elements),
      scenario.measuredMs,
    );
  }

  /** Elements count from 1, in the order of their start. */
  elementNumberAt(address: string | undefined): number {
    return 1 + this.#elements.findIndex((element) => element.address === address);
  }

  #addElement(lan: number, speed: number): void {
    const index = this.#elements.length;
    const address = `11.${lan}.${Math.floor(index / 250)}.${1 + (index % 250)}`;
    this.#elements.push(new CalculationElement(this, lan, address, speed));
  }

  #happen({ action, elements, lan = 0 }: TimedEvent): void {
    if (action === 'start') {
      for (let count = 0; count < elements; count++) this.#addElement(lan, 1);
      return;
    }
    const running = this.#elements.filter((element) => element.lan === lan && !element.isRetired);
    for (const element of running.slice(-elements)) element.retire(action === 'stop');
  }

  /** To be started. It comes back each time that it fails. */
  #registrar(lan: number, asap: MessageTransport): RegistrarEngine {
    const { scenario, clock } = this;
    const [address = ''] = asap.addresses;
    const machine = new Machine(address, lan);
    const enrp = transportOf(address, enrpPort);
    const enrpOfAll = scenario.elements.flatMap((_, each) => this.registrarsOf(each, enrpPort));
    const engine = new RegistrarEngine(
      Object.assign(new SilentHost(clock, `registrar ${address}`, machine), {
        connectAsap: this.asap.connector(machine),
        connectEnrp: this.#enrp.connector(machine),
        announceAsap: () => undefined,
        announceEnrp: () => undefined,
      }),
      {
        registrarId: 1 + enrpOfAll.findIndex(({ addresses }) => addresses[0] === address),
        asapTransports: [asap],
        enrpTransports: [enrp],
        peers: enrpOfAll,
        policies: this.policies,
        distanceStepMs: scenario.distanceStepMs,
        hasSteadyKeepAlives: scenario.profile === 'paper',
        reportsUntilRemoval: scenario.profile === 'shipped' ? 'ask' : scenario.reportsUntilRemoval,
        timers: {
          heartbeatCycleMs: 30_000,
          maxTimeLastHeardMs: 61_000,
          maxTimeNoResponseMs: 5_000,
          serverAnnounceMs: practicallyNeverMs,
          keepAliveIntervalMs: this.computesElementKeepAlives
            ? practicallyNeverMs
            : scenario.elementKeepAliveMs,
          keepAliveTimeoutMs: scenario.elementKeepAliveTimeoutMs,
          lostElementGraceMs: scenario.profile === 'shipped' ? defaultTimers.refusedElementGraceMs : 0,
        },
        limits: { failureReportsPerSecond: Infinity, failureReportsBurst: Infinity, asapChannels: Infinity },
      },
    );
    this.asap.listen(asap, { machine, accept: engine.acceptAsap });
    this.#enrp.listen(enrp, { machine, accept: engine.acceptEnrp });
    if (scenario.registrarMeanUptimeMs < Infinity) {
      const uptimeMs = clock
        .randomStream(`failures ${address}`)
        .nextExponential(scenario.registrarMeanUptimeMs);
      clock.setTimer(uptimeMs, () => {
        machine.die();
        clock.setTimer(scenario.registrarDowntimeMs, () => this.#registrar(lan, asap).start());
      });
    }
    return engine;
  }
}

/**
 * Simulates one scenario in virtual time, synchronously in this thread. It is deterministic: the same seed gives the same results, and
 * the same requests under every policy.
 * @param changes The parameters that differ from `scenarioDefaults`.
 * @throws `RangeError` for a scenario that cannot be simulated.
 * @example
 * ```ts
 * import { simulate } from 'rserpool/simulator';
 *
 * for (const policy of ['round-robin', 'least-used'] as const) {
 *   const { handlingTimeMs } = simulate({ policy, targetUtilization: 0.6 }, 1);
 *   console.log(policy, handlingTimeMs);
 * }
 * ```
 */
export function simulate(changes: Partial<Scenario>, seed: number): Results {
  return simulateInto(undefined, changes, seed);
}

/** A run calls `onProgress` about this often. */
const stepsOfRun = 10_000;

/**
 * As {@link simulate}.
 * @param log gets each request
 * @param onProgress is called while virtual time advances
 */
export function simulateInto(
  log: RequestLog | undefined,
  changes: Partial<Scenario>,
  seed: number,
  onProgress?: () => void,
): Results {
  const scenario = scenarioOf(changes);
  checkScenario(scenario);
  const { workload } = scenario;
  const model =
    workload === undefined ? new Simulation(scenario, seed, log) : new Replay(scenario, workload, seed, log);
  const { clock } = model;
  const step = (): void => {
    onProgress?.();
    // A replay goes on after `measuredMs`, until its last request has ended.
    clock.setTimer(Math.max(scenario.warmUpMs + scenario.measuredMs, clock.nowMs, 1) / stepsOfRun, step);
  };
  if (onProgress !== undefined) step();
  return model.run();
}

function transportOf(address: string, port: number): MessageTransport {
  return { protocol: 'sctp', port, use: 'data', addresses: [address] };
}
