import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { demoUserSummary } from '../../../packages/demo/src/demo-result.ts';
import { armedShare, crowdedOut } from './blame.ts';
import type { History } from './blame.ts';
import { nowMs } from './events.ts';
import type { ChainCounts, Memory, TimedReport } from './events.ts';
import { runRound, slowLine } from './faults.ts';
import { JobTraffic } from './job-traffic.ts';
import { Journal } from './journal.ts';
import {
  failedShareProblems,
  feedCounts,
  feedProblems,
  growthProblems,
  ledgerProblems,
  maxFailedPercent,
  userProblems,
  viewProblem,
} from './judge.ts';
import { until } from './member.ts';
import { calmMs, faultText, schedule, slowHost } from './schedule.ts';
import type { Traffic, Transport } from './schedule.ts';
import { Site, registrarId } from './site.ts';

export interface TrialOptions {
  readonly transport: Transport;
  readonly traffic: Traffic;
  /** Of traffic with faults. */
  readonly minutes: number;
  readonly seed: number;
  /** A folder that `install` has filled. Runs can share it. */
  readonly project: string;
  /** Gets a line for each step of the run. */
  readonly progress?: (line: string) => void;
  readonly signal?: AbortSignal;
  /** Keeps the log of a run that passes. */
  readonly keepsLog?: boolean;
}

export interface TrialResult {
  /** For people: what went wrong, how to repeat the run, and where its log is. Undefined if all is well. */
  readonly failure: string | undefined;
  readonly counts: Readonly<Record<string, number>>;
  /** By process: after the warm-up, and at the end. */
  readonly memory: Readonly<Record<string, readonly Memory[]>>;
}

const warmUpMs = 8_000;
/** Clients avoid a server that has failed for 30 s, and chance decides which one gets a call. */
const workLimitMs = 90_000;
const shownProblems = 12;

/** Runs seeded traffic under seeded faults, and judges it: see README.md. */
export async function runTrial(options: TrialOptions): Promise<TrialResult> {
  const { transport, traffic, minutes, seed, project, progress = () => undefined } = options;
  const folder = mkdtempSync(join(tmpdir(), `rserpool-trial-${transport}-`));
  const journal = new Journal(transport, join(folder, 'all.log'), progress);
  const site = new Site({ transport, traffic, seed, project, folder, journal });
  const over = new AbortController();
  const signal = AbortSignal.any([over.signal, ...(options.signal ? [options.signal] : [])]);
  const memory: Record<string, Memory[]> = {};
  const interrupted = new Promise<never>((_, reject) =>
    signal.addEventListener('abort', () => reject(new Error('interrupted'))),
  );
  await Promise.race([conduct(site, journal, memory, { ...options, signal, folder }), interrupted]).catch(
    (thrown: unknown) => journal.problem(thrown instanceof Error ? thrown.message : String(thrown)),
  );
  over.abort();
  await site.close();
  const problems = journal.verdict();
  const result = {
    failure: undefined,
    counts:
      traffic === 'commits'
        ? commitCountsOf(journal.history)
        : { ...countsOf(journal.history), jobs: journal.succeededJobs },
    memory,
  };
  for (const problem of problems) journal.write('VERDICT', problem);
  if (problems.length === 0) {
    if (options.keepsLog === true) progress(`the output of every process: ${journal.file}`);
    else rmSync(folder, { recursive: true });
    return result;
  }
  const failure = [
    `The trial has failed on ${transport} with ${problems.length} problems. The first ones:`,
    ...problems.slice(0, shownProblems),
    `All problems, and the output of every process: ${journal.file}`,
    `The same traffic and faults: npm run trial -- ${traffic === 'commits' ? '--commits ' : ''}--transport ${transport} --seed ${seed} --minutes ${minutes}`,
  ];
  return { ...result, failure: failure.join('\n') };
}

async function conduct(
  site: Site,
  journal: Journal,
  memory: Record<string, Memory[]>,
  {
    transport,
    traffic,
    seed,
    minutes,
    signal,
    folder,
  }: TrialOptions & { readonly signal: AbortSignal; readonly folder: string },
): Promise<void> {
  const clients = site.of('client');
  const monitored = site.members.filter(({ role }) => role !== 'machine');
  const complain = (thrown: unknown): void => journal.problem((thrown as Error).message);
  site.machine(slowHost).limitRate(...slowLine.usual);
  await site.start();
  await until(() => disagreement(site), 1_000);
  journal.note(`${site.members.length} processes are ready`);
  for (const client of clients) client.go();
  await Promise.all([
    sleep(warmUpMs),
    transport === 'tls' && traffic === 'mixed' && checkRoles(site, journal),
  ]);
  await Promise.all(clients.map((client) => client.rest()));
  await Promise.all(monitored.map(async (member) => (memory[member.name] = [await member.memory()])));

  for (const client of clients) client.go();
  const machines = site.of('machine');
  const jobs = machines.length === 0 ? undefined : new JobTraffic(site, journal, join(folder, 'jobs'), seed);
  signal.addEventListener('abort', () => jobs?.rest());
  for (const [round, tracks] of schedule(transport, seed, minutes, traffic).entries()) {
    if (round > 0) await sleep(calmMs, undefined, { signal });
    await runRound(site, tracks, journal, signal);
  }
  journal.note('all faults are over');
  jobs?.rest();
  const calmSinceMs = nowMs();
  await until(() => disagreement(site), 2_000, 30_000).catch(complain);
  await until(() => idleServer(site, journal.history, calmSinceMs), 500, workLimitMs).catch(complain);
  await Promise.all(clients.map((client) => client.rest()));
  journal.note('the traffic is over');

  // Servers hold idle sessions and closed connections for some seconds.
  const shrunk = monitored.map((member) =>
    until(
      async () => {
        const [before] = memory[member.name] ?? [];
        const after = await member.memory();
        if (before === undefined) return undefined;
        memory[member.name] = [before, after];
        const { descriptors } = site.of('registrar').includes(member) ? before : after;
        return growthProblems(member.name, before, { ...after, descriptors })[0];
      },
      2_000,
      30_000,
    ).catch(complain),
  );
  await Promise.all(shrunk);
  await until(() => descriptorsOfRegistrars(site, memory), 2_000, 30_000).catch(complain);
  for (const problem of (await jobs?.problems()) ?? []) journal.problem(problem);
  journal.succeededJobs = jobs?.succeeded ?? 0;
  await Promise.all(machines.map((machine) => machine.kill()));
  for (const roles of [['front', 'client', 'ping'], ['server'], ['registrar']] as const)
    await Promise.all(roles.flatMap((role) => site.of(role)).map((member) => member.end()));
  for (const problem of finalProblems(site, journal.history)) journal.problem(problem);
  journal.note('all processes have ended');
}

function finalProblems(site: Site, history: History): readonly string[] {
  const receipts = reportsOf(history, 'receipt').map(({ key, cents }) => [key, cents] as const);
  const { unknownOrders, failed, operations } = countsOf(history);
  return [
    ...site.of('ping').flatMap((ping) => userProblems(demoUserSummary(ping.name, ping.last('summary')))),
    ...ledgerProblems(site.charges(), receipts, unknownOrders),
    ...failedShareProblems(failed, operations),
    ...feedProblems(reportsOf(history, 'feed')),
  ];
}

/** A registrar has a socket for each process whose home it is. Faults move those to other registrars, so only the sum stays. */
async function descriptorsOfRegistrars(
  site: Site,
  memory: Record<string, Memory[]>,
): Promise<string | undefined> {
  const registrars = site.of('registrar');
  const sumOf = (readings: readonly (Memory | undefined)[]): Memory => ({
    ...{ heapBytes: 0, bufferBytes: 0, residentBytes: 0 },
    descriptors: readings.reduce((sum, reading) => sum + (reading?.descriptors ?? 0), 0),
  });
  const before = sumOf(registrars.map(({ name }) => memory[name]?.[0]));
  const after = sumOf(await Promise.all(registrars.map((registrar) => registrar.memory())));
  return growthProblems('all registrars', before, after)[0];
}

/** Only the carts may charge. */
async function checkRoles(site: Site, journal: Journal): Promise<void> {
  const { stderr } = await site.run(1, 'web', 'call', 'payments', 'charge', '1');
  if (!stderr.includes('access denied'))
    journal.problem(`a client without the role was not denied: ${stderr}`);
}

async function disagreement(site: Site): Promise<string | undefined> {
  const registrars = site.of('registrar');
  const views = await Promise.all(registrars.map((registrar) => site.viewOf(registrar)));
  const elements = site.members.flatMap(({ elementIds }) => elementIds);
  return viewProblem(views, { registrars: registrars.map(registrarId), elements });
}

/** Names the servers of calls that have had none since a time. */
function idleServer(site: Site, { reports }: History, sinceMs: number): string | undefined {
  const recent = reports.filter(({ report }) => report.atMs > sinceMs);
  const idle = site
    .of('server')
    .filter((server) => server.last('joined') !== undefined)
    .flatMap((server) =>
      server.pools
        .filter(
          (pool) =>
            !recent.some(
              ({ by, report }) => by === server && report.event === 'work' && report.pool === pool,
            ),
        )
        .map((pool) => `${server.name} in ${pool}`),
    );
  return idle.length === 0 ? undefined : `healthy servers get no work: ${idle.join(', ')}`;
}

function reportsOf<Name extends TimedReport['event']>(
  { reports }: History,
  name: Name,
): (TimedReport & { event: Name })[] {
  return reports
    .map(({ report }) => report)
    .filter((report): report is TimedReport & { event: Name } => report.event === name);
}

function commitCountsOf(history: History) {
  const { faults, errors, starved } = countsOf(history);
  const chains = reportsOf(history, 'chain');
  const sumOf = (name: keyof ChainCounts): number => chains.reduce((sum, chain) => sum + chain[name], 0);
  return {
    faults,
    sessions: chains.length,
    messages: sumOf('messages'),
    withdrawn: sumOf('withdrawn'),
    failovers: sumOf('failovers'),
    failoversInClose: sumOf('failoversInClose'),
    collectorKills: history.faults.filter(({ fault }) => faultText(fault).startsWith('kill collector'))
      .length,
    ...feedCounts(reportsOf(history, 'feed')),
    errors,
    starved,
  };
}

/** In a run that passes, all failovers, outages and errors are excused ones. */
function countsOf(history: History) {
  const episodes = reportsOf(history, 'episode');
  const proxied = reportsOf(history, 'proxied');
  const operations = episodes.reduce((sum, episode) => sum + episode.operations, 0);
  const errors = reportsOf(history, 'mishap').length;
  const proxyErrors = proxied.filter(({ outcome }) => outcome !== 'right').length;
  const percent = (share: number): number => Math.round(1_000 * share) / 10;
  return {
    faults: history.faults.length,
    operations,
    failed: errors + proxyErrors,
    failedPercent: percent((errors + proxyErrors) / Math.max(1, operations)),
    maxFailedPercent,
    crowdedOut: crowdedOut(history),
    armedPercent: percent(armedShare(history)),
    megabytes: Math.round(episodes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / 1e6),
    orders: reportsOf(history, 'receipt').length,
    unknownOrders: reportsOf(history, 'ordering').length - reportsOf(history, 'receipt').length,
    gatewayOrders: reportsOf(history, 'receipt').filter(({ isThroughGateway }) => isThroughGateway).length,
    proxied: proxied.filter(({ outcome }) => outcome === 'right').length,
    proxyErrors,
    failovers: reportsOf(history, 'left').length,
    outages: reportsOf(history, 'outage').length,
    errors,
    starved: reportsOf(history, 'starved').length,
  };
}
