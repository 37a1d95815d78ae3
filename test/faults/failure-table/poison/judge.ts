import type { PoisonRow } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import { poison, pool, served } from './programs/setting.ts';
import type { Outcome } from './programs/setting.ts';
import type { Victim } from './supervisor.ts';

export interface Observation {
  readonly victims: readonly Victim[];
  readonly poolSize: number;
  readonly outcome: Outcome;
  /** The outcomes of the harmless requests, by name. */
  readonly harmless: ReadonlyMap<string, Outcome>;
  /** The lines that the client and its gateways have logged. */
  readonly log: readonly string[];
}

const lossWarning = 'servers lost during call';
/** The library names the level, and the commands' JSON has its number. */
const warnLevels: unknown[] = ['warn', 40];

function costProblems({ cost }: PoisonRow, { victims, outcome }: Observation): string[] {
  const problems = [];
  if (victims.length < cost.least || victims.length > cost.most) {
    const expected = cost.least === cost.most ? cost.least : `${cost.least} to ${cost.most}`;
    const startMs = victims[0]?.atMs ?? 0;
    const list = victims.map(({ port, atMs }) => `${port} at ${Math.round(atMs - startMs)} ms`);
    problems.push(`expected ${expected} deaths, got ${victims.length}: ${list.join(', ')}`);
  }
  if (outcome.result !== cost.failure)
    problems.push(`expected ${cost.failure}, got ${JSON.stringify(outcome)}`);
  return problems;
}

function expectedLosses({ result }: Outcome, deaths: number): number[] {
  if (result === 'gave-up') return [deaths];
  return [deaths - 1, deaths]; // a call that times out may not have noticed its last victim's death
}

/** A failed call must say how many servers it has lost, and the log must name its method. */
function blameProblems({ client, clientName }: PoisonRow, { victims, outcome, log }: Observation): string[] {
  const problems = [];
  const counts = expectedLosses(outcome, victims.length);
  if (clientName !== 'JSON call' && !counts.some((count) => count === outcome.serversLost))
    problems.push(`expected serversLost ${counts.join(' or ')}, got ${JSON.stringify(outcome)}`);

  const warnings = log
    .filter((line) => line.includes(lossWarning))
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter(({ method }) => method === client.method);
  const isComplete = (warning: Record<string, unknown>): boolean =>
    warnLevels.includes(warning['level']) && warning['pool'] === pool && Boolean(warning['servers']);
  if (warnings.length !== 1 || !warnings.every(isComplete))
    problems.push(`expected one '${lossWarning}' with pool and servers, got ${JSON.stringify(warnings)}`);
  problems.push(
    ...log.filter((line) => line.includes(poison)).map((line) => `the log has the input: ${line}`),
  );
  return problems;
}

function survivorProblems({ victims, poolSize }: Observation): string[] {
  return new Set(victims.map(({ port }) => port)).size < poolSize ? [] : ['no server was spared'];
}

/** @returns what is wrong with a row's run */
export function judge(row: PoisonRow, observation: Observation): string[] {
  const unserved = [...observation.harmless].filter(([, { result }]) => result !== served);
  return [
    ...costProblems(row, observation),
    ...(row.client.method === undefined ? [] : blameProblems(row, observation)),
    ...(row.client.method === undefined ? [] : survivorProblems(observation)),
    ...unserved.map(([name, outcome]) => `${name} was not served: ${JSON.stringify(outcome)}`),
  ];
}
