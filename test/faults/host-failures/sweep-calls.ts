// The sweeps that fail the n-th system call of each kind: during a job, and during startup.
import { JobRun, judgeNewJob, restart } from './judge.ts';
import type { PointReport, RowOrder, Verdict } from './row-order.ts';
import type { Site } from './site.ts';
import type { InjectorMessage, Plan, SystemCall } from './system-calls.ts';

/** How long every call of a kind fails, unless the job finishes anyway. */
const outageMs = 3_000;

type Counts = Extract<InjectorMessage, { type: 'counts' }>['counts'];
type Failure = NonNullable<Plan>;

/**
 * The job in which a call fails must finish, and so must the next job, with new peers. To save time, that next job is also the next
 * point of the same kind. So a program that is stuck at one point may owe that to the point before.
 */
export async function* sweepCalls(site: Site, order: RowOrder): AsyncGenerator<PointReport> {
  await restartHealthy(site);
  await changePlan(site, null);
  const control = await judgeNewJob(site);
  if (control.outcome !== 'recovered') throw new Error(`the second job has failed: ${control.details ?? ''}`);

  for (const [call, numbers] of callsToFail(await changePlan(site, null), order)) {
    for (const nth of [...numbers, 'every' as const]) {
      if (!site.isStarted) await restartHealthy(site);
      const verdict = await failInService(site, { call, nth });
      yield { point: `${call} ${nth}`, ...verdict };
      if (verdict.details !== undefined) await site.stop();
    }
  }
}

/** Startup lasts until the first job has finished. */
export async function* sweepStartup(site: Site, order: RowOrder): AsyncGenerator<PointReport> {
  await restartHealthy(site);
  for (const [call, numbers] of callsToFail(await changePlan(site, null), order))
    for (const nth of numbers)
      yield { point: `${call} ${nth}`, ...(await failAtStartup(site, { call, nth })) };
}

function restartHealthy(site: Site): Promise<void> {
  return restart(site, { log: 'pipe', injectorPlan: 'null' });
}

/** Each kind of call that the program has made, with the values of n. */
function callsToFail(counts: Counts, { causes, depth }: RowOrder): (readonly [SystemCall, number[]])[] {
  const calls = (Object.keys(counts) as SystemCall[]).filter((call) => causes.includes(call));
  return calls.map((call) => {
    const length = Math.min(counts[call] ?? 0, depth);
    return [call, Array.from({ length }, (_, index) => index + 1)];
  });
}

async function failInService(site: Site, failure: Failure): Promise<Verdict> {
  const earlierFailures = failedPlaces(site).length;
  await changePlan(site, failure);
  const run = await JobRun.start(site, 'new');
  if (failure.nth === 'every') {
    await run.wait(outageMs);
    await changePlan(site, null);
  }
  let verdict = await run.verdict();
  if (failure.nth === 'every' && verdict.outcome === 'recovered') verdict = await judgeNewJob(site);
  await changePlan(site, null);
  return withPlace(verdict, failedPlaces(site)[earlierFailures]);
}

async function failAtStartup(site: Site, failure: Failure): Promise<Verdict> {
  await site.stop();
  site.start({ log: 'pipe', injectorPlan: JSON.stringify(failure) });
  let verdict = await (await JobRun.start(site, 'new')).verdict('startup');
  await changePlan(site, null);
  if (verdict.outcome === 'recovered') verdict = await judgeNewJob(site);
  return withPlace(verdict, failedPlaces(site)[0]);
}

/** @param place where the call has failed; undefined if the program has not made it */
function withPlace({ outcome, details = '' }: Verdict, place: string | undefined): Verdict {
  if (outcome === 'recovered') return { outcome: place === undefined ? 'not reached' : outcome };
  if (outcome === 'ended at startup')
    return place === undefined
      ? { outcome: 'crashed', details: 'it has ended although no call has failed' }
      : { outcome };
  return {
    outcome,
    details: `${place === undefined ? 'no call has failed' : `the call failed ${place}`}\n${details}`,
  };
}

function messagesOf(site: Site): readonly InjectorMessage[] {
  return site.life.program.messages.items as readonly InjectorMessage[];
}

function failedPlaces(site: Site): readonly string[] {
  return messagesOf(site).flatMap((message) => (message.type === 'failed' ? [message.place] : []));
}

/** @returns the calls that the program has made under the previous plan; none if it has ended */
async function changePlan(site: Site, plan: Plan): Promise<Counts> {
  const { program } = site.life;
  if (!program.isRunning) return {};
  const known = new Set(messagesOf(site));
  const isAnswer = (message: InjectorMessage): boolean => message.type === 'counts' && !known.has(message);
  program.send({ plan });
  await program.messages.find((message) => isAnswer(message as InjectorMessage)).catch(() => undefined);
  const answer = messagesOf(site).find(isAnswer);
  return answer?.type === 'counts' ? answer.counts : {};
}
