import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallClient, CallOutcome } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { Policy } from '@rserpool/wire';
import { PoolWorld } from '@rserpool/virtual-network';
import { WorkloadService } from './workload-service.ts';
import type { Period, PlannedCall, Scenario, Workload } from './workload.ts';
import { newCallClient } from '../call-world/new-call-client.ts';

const pool = 'workload';
const registrars = ['registrar'];
const startupMs = 3_000;
const defaultTimeoutMs = 10_000;

export interface Protection {
  /** The default policy with the client's choice, or plain round robin. */
  readonly selection: 'default' | 'round-robin';
  readonly adaptiveConcurrency: boolean;
}

export type Answer = 'useful' | 'useless' | 'overloaded' | 'error' | 'timeout' | 'cancelled';

export interface WorkloadResult {
  /** One for each call of the workload. */
  readonly answers: readonly Answer[];
  readonly congestion: readonly Period[];
}

/** Runs the workload on the production engines, in virtual time. */
export function runWorkload(workload: Workload, protection: Protection): WorkloadResult {
  const { seed, scenario, calls } = workload;
  const world = new PoolWorld({ seed, fidelity: 'typed' });
  world.startRegistrar('registrar', { registrarId: 1, peers: [] });
  const services = Array.from({ length: scenario.servers }, (_, index) =>
    startServer(world, workload, index, protection),
  );
  const clients = Array.from({ length: scenario.clients }, (_, index) =>
    newCallClient(world.startUser(`client${index}`, { registrars, staleCacheMs: 1_000 }), pool, {
      silenceTimeoutMs: 5_000,
    }),
  );
  const answers: Answer[] = [];
  for (const [index, call] of calls.entries()) {
    world.clock.runFor(Math.max(0, startupMs + call.atMs - world.clock.nowMs));
    const client = clients[call.client];
    if (client !== undefined) send(client, workload, call, index, (answer) => (answers[index] ??= answer));
  }
  // Long enough for the queues of a collapsed pool to show up as congestion.
  world.clock.runFor(10 * scenario.timeoutMs);
  return { answers, congestion: services.flatMap(({ congestion }) => congestion) };
}

function startServer(
  world: PoolWorld,
  workload: Workload,
  index: number,
  { selection, adaptiveConcurrency }: Protection,
): WorkloadService {
  const { scenario } = workload;
  const service = new WorkloadService(workload, index, () => world.clock.nowMs - startupMs);
  const policyAt = (load: number): Policy => {
    if (selection === 'round-robin') return { name: 'round-robin' };
    if (scenario.service === 'object') return { name: 'randomized-least-used', load };
    return { name: 'least-used-degradation', load, degradation: 400 };
  };
  const { engine } = world.startElement(`server${index}`, {
    pool,
    registrars,
    elementId: index + 1,
    policy: policyAt(cpuLoadOf(scenario)),
    service: ({ host, poolHandle }) => {
      const scheduler = new CallScheduler(host, { adaptiveConcurrency });
      const options = {
        host,
        service,
        digest: String,
        scheduler,
        invitesComparison: selection === 'default',
      };
      return {
        sessionCount: 0,
        handOverAll: () => undefined,
        accept: (association) =>
          new ServedSession(
            association,
            { host, poolHandle, seal: plainCookies },
            (session) => new CallServer(session, options),
          ),
      };
    },
  });
  const reportLoad = (atMs: number, load: number): void => {
    if (atMs < Infinity) world.clock.setTimer(startupMs + atMs, () => engine.updatePolicy(policyAt(load)));
  };
  for (const { kind, servers, fromMs, untilMs } of scenario.faults) {
    const skipsWork = kind === 'declines' || kind === 'useless';
    if (!skipsWork || !servers.includes(index)) continue;
    reportLoad(fromMs + 1_000, 0);
    reportLoad(untilMs + 1_000, cpuLoadOf(scenario));
  }
  return service;
}

/** What a working server reports, in the units of RFC 5356. Handlers compute for half of their time, and `serve` reports tenths. */
function cpuLoadOf({ methods, callsPerSecond, servers }: Scenario): number {
  const meanMs = methods.reduce((sum, method) => sum + method.meanMs, 0) / methods.length;
  const load = Math.min(0.5, (callsPerSecond * meanMs) / 2_000 / servers);
  return Math.round((Math.floor(10 * load) / 10) * 2 ** 32);
}

function send(
  client: CallClient,
  { scenario: { timeoutMs, timeoutBy } }: Workload,
  { method, cancelAfterMs }: PlannedCall,
  index: number,
  onAnswer: (answer: Answer) => void,
): void {
  const { host } = client.options;
  const timer = host.setTimer(Math.min(timeoutMs, cancelAfterMs), () => {
    const reason = cancelAfterMs < timeoutMs ? 'cancelled' : 'timeout';
    onAnswer(reason);
    call.cancel(undefined, reason);
  });
  const deadlineMs = host.nowMs() + (timeoutBy === 'option' ? timeoutMs : defaultTimeoutMs);
  const onEnd = (outcome: CallOutcome): void => {
    timer.cancel();
    onAnswer(answerOf(outcome));
  };
  const call = client.call({ method, input: String(index), deadlineMs }, { onEnd });
}

function answerOf(outcome: CallOutcome): Answer {
  if ('failure' in outcome) return outcome.failure.code === 'overloaded' ? 'overloaded' : 'error';
  return 'result' in outcome && outcome.result === true ? 'useful' : 'useless';
}
