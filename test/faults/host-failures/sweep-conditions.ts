// The sweep with real conditions.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { conditions } from './conditions.ts';
import type { Condition } from './conditions.ts';
import { JobRun, judgeNewJob, restart } from './judge.ts';
import { descendantsOf } from './process-table.ts';
import { LogFile } from './program-log.ts';
import type { PointReport, RowOrder, Verdict } from './row-order.ts';
import type { Site } from './site.ts';

export async function* sweepConditions(site: Site, { causes }: RowOrder): AsyncGenerator<PointReport> {
  for (const [name, condition] of Object.entries(conditions)) {
    if (!causes.includes(name)) continue;
    if (condition.needsChildren === true && site.row.hasChildren !== true) continue;
    const verdict = await tryCondition(site, condition);
    yield { point: name, ...verdict };
    if (verdict.outcome !== 'recovered') await site.stop();
    else if (site.row.hasChildren !== true)
      assert.deepEqual(descendantsOf(site.life.program.pid), [], 'the row must say that it has children');
  }
}

/** One job begins during the failure, and must finish once the cause has gone. Then a job with a new registrar must finish too. */
async function tryCondition(site: Site, condition: Condition): Promise<Verdict> {
  const precedesStartup = condition.precedesStartup === true;
  const log = condition.needsLogFile === true ? 'file' : 'pipe';
  if (precedesStartup) await site.stop();
  else if (!site.isStarted || site.life.log instanceof LogFile !== (log === 'file'))
    await restart(site, { log });

  const removeCause = condition.begin(site);
  if (precedesStartup) site.start({ log });
  const run = await JobRun.start(site, condition.registrar);
  await sleep(condition.durationMs);
  await removeCause();

  const verdict = await run.verdict(precedesStartup ? 'startup' : 'service');
  return verdict.outcome === 'recovered' ? judgeNewJob(site) : verdict;
}
