// One round of the trial, on each transport or only on TRIAL_TRANSPORT, and one with commits on SCTP and TLS: README.md.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { beforeAll, describe, test } from 'vitest';
import type { TestContext } from 'vitest';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { install } from './install.ts';
import { runTrial } from './run-trial.ts';
import { collectorKillsPerRound, transports } from './schedule.ts';
import type { Transport } from './schedule.ts';

const only = process.env['TRIAL_TRANSPORT'];
const chosen = transports.filter((transport) => only === undefined || transport === only);

describe.skipIf(lacks(whyNoNetworks(), missingProgram('tc', 'nft', 'flock')))('the trial', () => {
  let project = '';

  beforeAll(async () => {
    project = mkdtempSync(join(tmpdir(), 'rserpool-project-'));
    await install(project);
    return () => rmSync(project, { recursive: true });
  });

  async function passes(transport: Transport, { expect, signal }: TestContext): Promise<void> {
    const { failure, counts } = await runTrial({
      transport,
      traffic: 'mixed',
      minutes: 2,
      seed: 1,
      project,
      signal,
    });
    if (failure !== undefined) expect.fail(failure);
    // Without these, the judge has seen nothing.
    for (const name of ['operations', 'orders', 'gatewayOrders', 'proxied', 'failovers'])
      expect(counts[name], name).toBeGreaterThan(0);
    if (transport === 'tls') expect(counts['jobs']).toBeGreaterThan(0);
  }

  const title = 'nothing is wrong, lost or stuck on %s';
  const options = { timeout: 900_000 };
  // One at a time: calls have real timeouts, and two trials saturate a small machine.
  test.for(chosen)(title, options, passes);

  test.for(['sctp-udp', 'tls'] as const)(
    'a state with commits includes every message once on %s',
    options,
    async (transport, { expect, signal }) => {
      const { failure, counts } = await runTrial({
        transport,
        traffic: 'commits',
        minutes: 2,
        seed: 1,
        project,
        signal,
      });
      if (failure !== undefined) expect.fail(failure);
      for (const name of ['messages', 'withdrawn', 'failovers', 'failoversInClose', 'feeds', 'rewinds'])
        expect(counts[name], name).toBeGreaterThan(0);
      expect(counts['collectorKills']).toBe(collectorKillsPerRound);
      // A life resumes up to eight feeds, or none if other faults keep it from all servers.
      expect(counts['resumptions']).toBeGreaterThanOrEqual(collectorKillsPerRound / 2);
    },
  );
});
