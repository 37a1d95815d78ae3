// Replays the requests in the simulator, as `rserpool sim run --workload` does.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openWorkload, simulate } from '@rserpool/simulator'; // in your project: 'rserpool/simulator'
import type { Scenario } from '@rserpool/simulator';
import { requests, speeds } from './workload.ts';

/** Runs differ in the order of the servers and in the timing of their reports. */
const runs = 20;

/** @returns the mean response time in milliseconds */
export function predict(policy: Scenario['policy']): number {
  const folder = mkdtempSync(join(tmpdir(), 'own-policy-'));
  try {
    const path = join(folder, 'requests.csv');
    const rows = requests.map(({ arrivalMs, sizeMs }) => `${arrivalMs},${sizeMs}\n`);
    writeFileSync(path, `arrival_ms,size_ms\n${rows.join('')}`);
    const scenario: Partial<Scenario> = {
      policy,
      workload: openWorkload(path),
      speeds,
      concurrency: 'workers:1',
      loadReportIntervalMs: 100, // the default of `serve`
    };
    let totalMs = 0;
    for (let seed = 1; seed <= runs; seed++) totalMs += simulate(scenario, seed).handlingTimeMs;
    return totalMs / runs;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
