// Judges the end of a run. `blame.ts` judges what happens on the way.
import { z } from 'zod';
import type { DemoUserResult } from '../../../packages/demo/src/demo-result.ts';
import type { FeedStep, Memory } from './events.ts';

/** There is always a healthy element, so a session without a reply for half a minute hangs. */
const maxAnswerMs = 30_000;

/** Checks the promises of the protocol to a user, which hold even if elements die. */
export function userProblems(result: DemoUserResult): readonly string[] {
  const { user, sent, lost, resent, duplicated, unknown, failovers, error } = result;
  const longestMs = result.roundTripTimeMs?.max ?? 0;
  const checks: readonly (readonly [isWrong: boolean, text: string])[] = [
    [error !== undefined, `the session failed: ${error}`],
    [result.answered === 0, 'nothing was answered'],
    [lost > 0, `${lost} of ${sent} requests were not answered`],
    [unknown > 0, `${unknown} answers to requests that were never sent`],
    [duplicated > resent, `${duplicated} answers came twice, but only ${resent} requests were sent again`],
    [result.replyNumberGaps > 0, `${result.replyNumberGaps} replies were left out`],
    [
      result.replyNumberRepeats > failovers.length,
      `${result.replyNumberRepeats} replies were counted twice, allowed one for each of ${failovers.length} failovers`,
    ],
    [longestMs > maxAnswerMs, `an answer took ${Math.round(longestMs)} ms, allowed ${maxAnswerMs}`],
  ];
  return checks.filter(([isWrong]) => isWrong).map(([, text]) => `${user}: ${text}`);
}

/** Of all operations, whatever explains them. README.md explains the value. */
export const maxFailedPercent = 15;

/** Faults explain single failures, but a pool that loses so many calls to them has not done its job. */
export function failedShareProblems(failed: number, operations: number): readonly string[] {
  return 100 * failed > maxFailedPercent * operations
    ? [`${failed} of ${operations} operations have failed, allowed ${maxFailedPercent} %`]
    : [];
}

/** How much a process may grow until the end of the run. README.md explains the values. */
const tolerances = {
  heapBytes: { part: 0.1, more: 4 * 1024 * 1024 },
  bufferBytes: { part: 0, more: 4 * 1024 * 1024 },
  residentBytes: { part: 0.35, more: 128 * 1024 * 1024 },
  descriptors: { part: 0, more: 16 },
} as const;

/** Finds growth above the tolerances between two times without traffic. */
export function growthProblems(name: string, before: Memory, after: Memory): readonly string[] {
  return (Object.keys(tolerances) as (keyof Memory)[]).flatMap((what) => {
    const [from, to] = [before[what], after[what]];
    const allowed = Math.floor(from * (1 + tolerances[what].part) + tolerances[what].more);
    return to > allowed ? [`${name}: ${what} grew from ${from} to ${to}, allowed ${allowed}`] : [];
  });
}

/**
 * Holds the ledger of the payment service against the receipts of the visitors. Both have cents by idempotency key.
 * @param unanswered orders that may have been charged, although their visitors never got a receipt
 */
export function ledgerProblems(
  charges: ReadonlyMap<string, number>,
  receipts: readonly (readonly [key: string, cents: number])[],
  unanswered: number,
): readonly string[] {
  const unclaimed = new Map(charges);
  const problems = receipts.flatMap(([key, cents]) => {
    if (charges.get(key) !== cents)
      return `order ${key}: expected a charge of ${cents} cents, got ${charges.get(key) ?? 'none'}`;
    return unclaimed.delete(key) ? [] : `two orders have the charge ${key}`;
  });
  if (unclaimed.size > unanswered)
    problems.push(
      `${unclaimed.size} charges have no receipt, allowed ${unanswered}: ${[...unclaimed.keys()].slice(0, 5).join(' ')}`,
    );
  return problems;
}

/** The collector checks a feed's state at its end, so a feed that a kill has made it forget would escape the check. */
export function feedProblems(steps: readonly FeedStep[]): readonly string[] {
  const lastStages = new Map(steps.map(({ name, stage }) => [name, stage]));
  return [...lastStages]
    .filter(([, stage]) => stage !== 'verified')
    .map(([name]) => `${name} has not reached the right state`);
}

/** `resumptions` have started with rows in their state. Of these, `rewinds` had fewer than an earlier life had seen committed. */
export function feedCounts(steps: readonly FeedStep[]): Record<'feeds' | 'resumptions' | 'rewinds', number> {
  const positions = new Map<string, number>();
  const counts = { resumptions: 0, rewinds: 0 };
  for (const { name, stage, position } of steps) {
    if (stage === 'opened' && position > 0) {
      counts.resumptions++;
      if (position < (positions.get(name) ?? 0)) counts.rewinds++;
    }
    positions.set(name, position);
  }
  return { feeds: positions.size, ...counts };
}

/** What `rserpool dump --json` prints. */
export const viewSchema = z.object({
  registrarId: z.number(),
  pools: z.array(
    z.object({ elements: z.array(z.object({ elementId: z.number(), homeRegistrarId: z.number() })) }),
  ),
  peers: z.array(z.object({ registrarId: z.number() })),
});
export type RegistrarView = z.infer<typeof viewSchema>;

/** Describes how the registrars differ from each other or from the living components; undefined if all agree. */
export function viewProblem(
  views: readonly RegistrarView[],
  living: { readonly registrars: readonly number[]; readonly elements: readonly number[] },
): string | undefined {
  const ids = (numbers: readonly number[]): string =>
    [...numbers]
      .sort((one, other) => one - other)
      .map((id) => id.toString(16))
      .join(' ');
  const homes = views.map(({ pools }) => pools.flatMap(({ elements }) => elements));
  for (const [index, { registrarId, peers }] of views.entries()) {
    const name = `registrar ${registrarId.toString(16)}`;
    const known = ids([registrarId, ...peers.map((peer) => peer.registrarId)]);
    if (known !== ids(living.registrars))
      return `${name}: expected registrars ${ids(living.registrars)}, got ${known}`;
    const elements = ids((homes[index] ?? []).map(({ elementId }) => elementId));
    if (elements !== ids(living.elements))
      return `${name}: expected elements ${ids(living.elements)}, got ${elements}`;
  }
  const texts = new Set(
    homes.map((elements) =>
      elements
        .map((element) => `${ids([element.elementId])} at ${ids([element.homeRegistrarId])}`)
        .sort()
        .join(', '),
    ),
  );
  const stray = homes.flat().find(({ homeRegistrarId }) => !living.registrars.includes(homeRegistrarId));
  if (stray !== undefined) return `the home of element ${ids([stray.elementId])} is dead`;
  return texts.size > 1
    ? `the registrars differ in the homes of elements: ${[...texts].join(' | ')}`
    : undefined;
}
