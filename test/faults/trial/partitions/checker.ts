// Judges a run of the partition test by what the runner did and saw. It uses no code of the product, and no answer to the client is an excuse.
import { workloads } from './operations.ts';
import type { Operation, Workload } from './operations.ts';
import { registrars, serversOf } from './scenarios.ts';
import type { Host, RegistrarName, Scenario, ServerName } from './scenarios.ts';

/** A client that can be served must be, this long after a fault begins or ends. */
export const boundMs = 30_000;
/** From then on, it waits no longer for its next reply. That is the default timeout of a call. */
export const longestPauseMs = 10_000;

export interface History {
  readonly scenario: Scenario;
  readonly faultAtMs: number;
  readonly repairAtMs: number;
  /** In the order in which they ended. */
  readonly operations: readonly Operation[];
  /** The servers that each running registrar lists in all pools, at the bound. */
  readonly listed: Readonly<Partial<Record<RegistrarName, readonly ServerName[]>>>;
}

const allWorkloads = Object.keys(workloads) as Workload[];

export function problemsOf(history: History): readonly string[] {
  return [...safetyProblems(history.operations), ...progressProblems(history)];
}

/** No acknowledged update is lost, and none is applied twice or out of order. One that has failed may or may not have been applied. */
function safetyProblems(operations: readonly Operation[]): string[] {
  const acknowledged = new Map<string, readonly number[]>();
  return operations.flatMap((operation) => {
    if (!('reply' in operation)) return [];
    const session = `${operation.workload}: session ${operation.session}`;
    const before = acknowledged.get(session) ?? [];
    const { updates, server } = operation.reply;
    acknowledged.set(session, updates);
    const problem = stateProblem(before, updates, operation.update);
    return problem === undefined ? [] : [`${session}, update ${operation.update} at ${server}: ${problem}`];
  });
}

function stateProblem(before: readonly number[], now: readonly number[], update: number): string | undefined {
  const twice = now.find((each, index) => now.indexOf(each) !== index);
  if (twice !== undefined) return `update ${twice} was applied twice`;
  const lost = [...before, update].find((each) => !now.includes(each));
  if (lost !== undefined) return `the acknowledged update ${lost} is lost`;
  const isInOrder = now.every((each, index) => each > (now[index - 1] ?? 0) && each <= update);
  const extendsEarlier = before.every((each, index) => now[index] === each);
  return isInOrder && extendsEarlier ? undefined : `the updates are out of order: ${now.join(' ')}`;
}

function progressProblems(history: History): string[] {
  const owed = allWorkloads.filter((workload) => isOwedService(history, workload));
  const intended = allWorkloads.filter(
    (workload) => history.scenario.servesOnlyConnected !== true || workloads[workload].client !== undefined,
  );
  // Otherwise a pool whose servers are not registered would pass.
  const unchecked = intended
    .filter((workload) => !owed.includes(workload))
    .map(
      (workload) => `${workload}: has no server, as the registrars list ${JSON.stringify(history.listed)}`,
    );
  return [
    ...unchecked,
    ...owed.flatMap((workload) => outageProblems(history, workload)),
    ...allWorkloads.flatMap((workload) => recoveryProblems(history, workload)),
  ];
}

/** Whether the client reaches a running server to which it was connected when the fault began, or that a registrar in its reach lists. */
function isOwedService(history: History, workload: Workload): boolean {
  const { scenario, listed } = history;
  const isListed = (server: ServerName): boolean =>
    registrars.some((registrar) => isInReach(scenario, registrar) && listed[registrar]?.includes(server));
  return serversOf(scenario).some(
    (server) => isInReach(scenario, server) && (isListed(server) || wasConnected(history, workload, server)),
  );
}

function isInReach({ cuts = [], killed = [], frozen = [] }: Scenario, host: Host): boolean {
  const isCut = cuts.some((cut) => cut.includes('client') && cut.includes(host));
  return !isCut && !killed.includes(host) && !frozen.includes(host);
}

function wasConnected({ operations, faultAtMs }: History, workload: Workload, server: ServerName): boolean {
  const { client } = workloads[workload];
  const last = operations.findLast(
    (operation) => workloads[operation.workload].client === client && operation.toMs < faultAtMs,
  );
  return client !== undefined && last !== undefined && 'reply' in last && last.reply.server === server;
}

/** The workload is served by the bound, and from then until the repair without an error or a long pause. */
function outageProblems({ operations, faultAtMs, repairAtMs }: History, workload: Workload): string[] {
  const dueMs = faultAtMs + boundMs;
  const own = operations.filter(
    (each) => each.workload === workload && each.fromMs >= faultAtMs && each.fromMs < repairAtMs,
  );
  const repliesMs = own.filter((each) => 'reply' in each).map(({ toMs }) => toMs);
  const errors = own.flatMap((each) => ('error' in each && each.fromMs >= dueMs ? [each.error] : []));
  const marksMs = [dueMs, ...repliesMs.filter((atMs) => atMs > dueMs && atMs < repairAtMs), repairAtMs];
  const pauseMs = Math.max(...marksMs.map((atMs, index) => atMs - (marksMs[index - 1] ?? atMs)));
  const problems: string[] = [];
  if (!repliesMs.some((atMs) => atMs <= dueMs)) problems.push(`not served within ${boundMs} ms of the fault`);
  if (errors.length > 0) problems.push(`${errors.length} errors after the bound, first ${errors[0]}`);
  if (pauseMs > longestPauseMs) problems.push(`no reply for ${pauseMs} ms after the bound`);
  return problems.map((problem) => `${workload}: ${problem}`);
}

function recoveryProblems(history: History, workload: Workload): string[] {
  const { operations, repairAtMs } = history;
  return isServedSince(operations, workload, repairAtMs)
    ? []
    : [`${workload}: not served within ${boundMs} ms of the repair`];
}

/** Whether an operation that began after this time has succeeded within the bound. */
function isServedSince(operations: readonly Operation[], workload: Workload, sinceMs: number): boolean {
  return operations.some(
    (each) =>
      each.workload === workload &&
      'reply' in each &&
      each.fromMs >= sinceMs &&
      each.toMs <= sinceMs + boundMs,
  );
}

export function areAllServedSince(operations: readonly Operation[], sinceMs: number): boolean {
  return allWorkloads.every((workload) => isServedSince(operations, workload, sinceMs));
}
