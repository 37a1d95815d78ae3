import { z } from 'zod';
import type { DemoUserResult } from '../../src/demo/demo-result.ts';

/** Resources of a process after garbage collection. */
export const memorySchema = z.object({
  heapBytes: z.number(),
  residentBytes: z.number(),
  descriptors: z.number(),
});
export type Memory = z.infer<typeof memorySchema>;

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

/** How much a process may grow until the end of the run. docs/testing.md explains the values. */
const tolerances = {
  heapBytes: { part: 0.1, more: 1.5 * 1024 * 1024 },
  residentBytes: { part: 0.35, more: 32 * 1024 * 1024 },
  descriptors: { part: 0, more: 16 },
} as const;

/** Finds growth above the tolerances. To ignore temporary memory, it compares the maximum of `before` with the minimum of `after`. */
export function growthProblems(
  name: string,
  before: readonly Memory[],
  after: readonly Memory[],
): readonly string[] {
  if (before.length === 0 || after.length === 0) return [`${name}: did not report its memory`];
  return (['heapBytes', 'residentBytes', 'descriptors'] as const).flatMap((what) => {
    const from = Math.max(...before.map((memory) => memory[what]));
    const to = Math.min(...after.map((memory) => memory[what]));
    const allowed = Math.floor(from * (1 + tolerances[what].part) + tolerances[what].more);
    return to > allowed ? [`${name}: ${what} grew from ${from} to ${to}, allowed ${allowed}`] : [];
  });
}

/** The state that a registrar serves at `/state`. */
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
        .join(', '),
    ),
  );
  const stray = homes.flat().find(({ homeRegistrarId }) => !living.registrars.includes(homeRegistrarId));
  if (stray !== undefined) return `the home of element ${ids([stray.elementId])} is dead`;
  return texts.size > 1
    ? `the registrars differ in the homes of elements: ${[...texts].join(' | ')}`
    : undefined;
}
