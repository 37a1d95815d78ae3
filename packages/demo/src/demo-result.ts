import type { PoolEvent } from '@rserpool/live-page/events';
import type { Total } from '@rserpool/live-page/view';
import { counted } from '@rserpool/live-page/wording';
import * as z from 'zod';

/** What a user's process has counted since it started. Its ledger calls every ping without an answer `lost`. */
export const pingCounts = z.object({
  sent: z.number(),
  answered: z.number(),
  lost: z.number(),
  resent: z.number(),
  duplicated: z.number(),
  unknown: z.number(),
  replyNumberGaps: z.number(),
  replyNumberRepeats: z.number(),
});

const userSummary = pingCounts.extend({
  roundTripTimeMs: z.object({ max: z.number() }).optional(),
  /** Code of the error that ended the session. */
  error: z.string().optional(),
  failovers: z.array(
    z.object({
      fromElementId: z.number(),
      toElementId: z.number(),
      reason: z.string(),
      durationMs: z.number(),
    }),
  ),
});

/** The statistics of one user. */
export type DemoUserResult = z.infer<typeof userSummary> & { readonly user: string };

/** Reads the summary that `rserpool ping --json` prints at its end. */
export function demoUserSummary(user: string, summary: unknown): DemoUserResult {
  return { user, ...userSummary.parse(summary) };
}

/** A registrar took over elements of a dead one. */
export interface DemoTakeover {
  readonly targetId: number;
  readonly byId: number;
  readonly elements: number;
  /** From the kill until the last of these elements had its new home. */
  readonly afterMs: number;
}

/** A session changed its server: that of a user's pings, or that of one part of its picture. */
export interface DemoMove {
  readonly user: string;
  readonly event: Extract<PoolEvent, { type: 'moved' | 'part-moved' }>;
}

/** `demo --json` prints this whole. */
export interface DemoResult {
  readonly users: readonly DemoUserResult[];
  readonly takeovers: readonly DemoTakeover[];
  /** Of all users: messages with points, complete pictures, and the points that a user has waited for in vain. */
  readonly pictures: { readonly parts: number; readonly complete: number; readonly missingPoints: number };
  readonly killed: readonly string[];
  /** What ended although nobody wanted that, and how. */
  readonly crashed: readonly string[];
  /** Whether somebody decided in a browser what happens. */
  readonly visited: boolean;
  /** Whether a signal has ended the demo early. */
  readonly interrupted: boolean;
}

/** What the last screen shows. */
export interface DemoEnd {
  readonly result: DemoResult;
  readonly moves: readonly DemoMove[];
  /** Those of the page's header. */
  readonly totals: readonly Total[];
}

/** Describes everything that went wrong; empty if the demo succeeded. */
export function demoProblems(result: DemoResult): readonly string[] {
  const { users, pictures, crashed, visited, interrupted } = result;
  // A user whose session fails ends with an error, so `crashed` has the reason.
  const problems = [...crashed];
  for (const { user, sent, lost } of users)
    if (lost > 0) problems.push(`${user} lost ${lost} of ${counted(sent, 'ping')}`);
  if (pictures.missingPoints > 0)
    problems.push(`the pictures lack ${counted(pictures.missingPoints, 'point')}`);
  return visited || interrupted ? problems : [...problems, ...storyProblems(result)];
}

/** What must have happened if the demo has told its own story to the end. */
function storyProblems({ users, takeovers, pictures }: DemoResult): readonly string[] {
  const problems: string[] = [];
  for (const { user, sent, failovers } of users) {
    if (sent === 0) problems.push(`${user} sent nothing`);
    if (failovers.length === 0) problems.push(`${user} had no failover although its server was killed`);
  }
  if (pictures.parts === 0) problems.push('no part of a picture arrived');
  if (takeovers.length === 0) problems.push('nobody took over the servers of the killed registrar');
  return problems;
}
