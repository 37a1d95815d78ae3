import { setTimeout as sleep } from 'node:timers/promises';
import { nowMs } from '../events.ts';
import { until } from '../member.ts';
import { areAllServedSince, boundMs, longestPauseMs, problemsOf } from './checker.ts';
import type { History } from './checker.ts';
import { PoolSite } from './pool-site.ts';
import type { PoolSiteOptions } from './pool-site.ts';
import { registrars, serversOf } from './scenarios.ts';
import type { Cut, Scenario } from './scenarios.ts';

/** Faults outlast the bound by more than the longest pause, so that a client that hangs is noticed. */
const faultMs = boundMs + 1.5 * longestPauseMs;
const crashIntervalMs = 7_000;

export interface Verdict {
  readonly problems: readonly string[];
  readonly acknowledged: number;
  readonly failed: number;
}

/** @throws Error if the pool does not start */
export async function runScenario(
  scenario: Scenario,
  options: PoolSiteOptions,
  signal: AbortSignal,
): Promise<Verdict> {
  const site = new PoolSite(scenario, options);
  try {
    await startPool(site, scenario);
    const history = await applyFaults(site, scenario, signal);
    const acknowledged = history.operations.filter((operation) => 'reply' in operation).length;
    const failed = history.operations.length - acknowledged;
    return { problems: [...site.crashes, ...problemsOf(history)], acknowledged, failed };
  } finally {
    await site.close();
  }
}

/** Everybody is configured with both registrars. Until the pool works, each reaches only the one that is to be its home. */
async function startPool(site: PoolSite, scenario: Scenario): Promise<void> {
  const servers = serversOf(scenario);
  const otherRegistrars = servers.map((name): Cut => [name, scenario.homes[name] === 'r1' ? 'r2' : 'r1']);
  site.setNetwork([...otherRegistrars, ['client', 'r2']]);
  await Promise.all(registrars.map((registrar) => site.start(registrar)));
  await Promise.all(servers.map((server) => site.start(server)));
  for (const registrar of registrars)
    await until(async () => {
      const listed = await site.listedBy(registrar);
      return listed.length === servers.length ? undefined : `${registrar} lists only ${listed.join()}`;
    }, 500);
  await site.start('client');
  await untilServed(site);
  site.setNetwork([]);
  await untilServed(site);
}

function untilServed({ operations, crashes }: PoolSite): Promise<void> {
  const sinceMs = nowMs();
  const missing = (): string | undefined =>
    areAllServedSince(operations, sinceMs) ? undefined : `the healthy pool does not serve. ${crashes.join()}`;
  return until(missing, 100, boundMs);
}

async function applyFaults(site: PoolSite, scenario: Scenario, signal: AbortSignal): Promise<History> {
  const { cuts = [], killed = [], frozen = [], lossPercent } = scenario;
  site.setNetwork(cuts, lossPercent);
  for (const host of frozen) site.signal(host, 'SIGSTOP');
  await Promise.all(killed.map((host) => site.kill(host)));
  const faultAtMs = nowMs();
  site.log('the faults begin');

  const running = registrars.filter((registrar) => ![...killed, ...frozen].includes(registrar));
  const [lists] = await Promise.all([
    sleep(boundMs, undefined, { signal }).then(() => Promise.all(running.map((each) => site.listedBy(each)))),
    crashInTurn(site, scenario, faultAtMs + faultMs, signal),
    sleep(faultMs, undefined, { signal }),
  ]);
  const listed = Object.fromEntries(running.map((registrar, index) => [registrar, lists[index]]));

  const repairAtMs = nowMs();
  site.log(`the repair begins; the registrars listed ${JSON.stringify(listed)}`);
  site.setNetwork([]);
  for (const host of frozen) site.signal(host, 'SIGCONT');
  await Promise.all(killed.map((host) => site.start(host)));
  // Servers that return may still hold an old state, so the clients go on for a while.
  const resumedAtMs = nowMs() + 3_000;
  while (!areAllServedSince(site.operations, resumedAtMs) && nowMs() < repairAtMs + boundMs)
    await sleep(100, undefined, { signal });
  return { scenario, faultAtMs, repairAtMs, operations: [...site.operations], listed };
}

async function crashInTurn(
  site: PoolSite,
  { crashing = [] }: Scenario,
  untilMs: number,
  signal: AbortSignal,
): Promise<void> {
  for (let turn = 0; nowMs() + crashIntervalMs < untilMs; turn++) {
    const server = crashing[turn % crashing.length];
    if (server === undefined) return;
    await site.kill(server);
    await Promise.all([site.start(server), sleep(crashIntervalMs, undefined, { signal })]);
  }
}
