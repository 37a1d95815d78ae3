// The papers' failure model against sessions with commits, in virtual time.
import { expect, test } from 'vitest';
import { runLongJobWorld } from '../../src/commit-world/long-job-world.ts';
import type { FailureModel, LongJobCounts } from '../../src/commit-world/long-job-world.ts';
import { newWorld } from '../../src/commit-world/run-commit-world.ts';

const seeds = [1, 2, 3, 4, 5];
const crashes = { durationMs: 60_000, meanUptimeMs: 8_000, meanOnlineMs: Infinity };

test.each<[string, Partial<FailureModel>, keyof LongJobCounts]>([
  ['ten servers, replaced at once', { ...crashes, serverCount: 10, replacementMs: 0 }, 'crashesUnderJobs'],
  ['three servers, replaced late', { ...crashes, serverCount: 3, replacementMs: 40_000 }, 'crashesUnderJobs'],
  ['a single server', { ...crashes, serverCount: 1, replacementMs: 1_000 }, 'crashesUnderJobs'],
  ["outages of the clients' network", { meanUptimeMs: Infinity, meanOnlineMs: 10_000 }, 'outagesUnderJobs'],
])(
  'jobs that advance finish: %s',
  (_what, model, fault) => {
    const runs = seeds.map((seed) => runLongJobWorld(newWorld(seed), model));
    const total = (name: keyof LongJobCounts): number => runs.reduce((sum, counts) => sum + counts[name], 0);
    expect(total('finishedJobs')).toBeGreaterThan(total('stalledJobs'));
    expect(total(fault)).toBeGreaterThan(2 * total('finishedJobs'));
  },
  60_000,
);
