// What the session's owner does, on any of its devices.
import { drawProgram } from '../step-world/draw-program.ts';
import { codeOf } from '../step-world/program.ts';
import { JobCall, passingCodes } from './job-call.ts';
import type { Seat } from './job-call.ts';
import type { Job, JobInput, JobOrder } from './job.ts';

/** More than an entry remembers. */
const burstCalls = 70;

/** How often the users of a world delete their session, and make many changes in a row. */
export interface Habits {
  readonly deletes: number;
  readonly bursts: number;
}

export function drawJob({ books, client }: Seat, given?: JobOrder['method']): Job {
  const { draw } = books;
  const drawn = drawProgram(draw);
  const withSteps = drawn.isStream ? 'chat' : 'order';
  const method = given ?? draw.oneOf<JobOrder['method']>('add', 'claim', 'count', withSteps, withSteps);
  const program = method === withSteps ? drawn.program : [];
  return books.newJob({
    method,
    program,
    kind: client.kind,
    hasKey: method !== 'forget' && draw.chance(0.4),
  });
}

/** Does one thing, which may fail. */
export async function act(seat: Seat, habits: Habits): Promise<void> {
  const { books, audit, client } = seat;
  const { draw } = books;
  try {
    if (draw.chance(audit.openJob === undefined ? 0.05 : 0.5)) await lookForUnfinished(seat);
    else if (draw.chance(0.15)) await view(seat);
    else if (draw.chance(0.04)) await client.reseal?.();
    else if (books.strikes(habits.bursts)) await burst(seat);
    else if (draw.chance(habits.deletes)) await new JobCall(seat, drawJob(seat, 'forget')).run('fickle');
    else await change(seat);
  } catch (thrown) {
    if (!passingCodes.includes(codeOf(thrown))) throw thrown;
  }
}

/** A job with a key may also come from two devices, as a webhook does. */
async function change(seat: Seat): Promise<void> {
  const { books, client, process } = seat;
  const { draw } = books;
  const keyed = books.jobs.slice(-8).filter(({ order }) => order.hasKey && order.kind === client.kind);
  const job = (draw.chance(0.2) ? draw.pick(keyed) : undefined) ?? drawJob(seat);
  while (
    (await new JobCall(seat, job).run('fickle')) !== undefined &&
    draw.chance(job.order.hasKey ? 0.6 : 0.25)
  )
    await process.sleep(draw.small(0, 500, 3));
}

async function burst(seat: Seat): Promise<void> {
  seat.books.count('bursts');
  for (let left = burstCalls; left > 0; left--)
    if ((await new JobCall(seat, drawJob(seat, 'add')).run('patient')) !== undefined) return;
}

/** A read returns what the store has had at some time during it. */
export async function view({ books, audit, client }: Seat): Promise<void> {
  const first = audit.versions.length - 1;
  const seen = JSON.stringify(await client.call('view', undefined));
  books.count('views');
  if (!audit.versions.slice(first).some(({ lines }) => JSON.stringify(lines) === seen))
    books.violation('reads-see-the-store', undefined, `a read returns ${seen}`);
}

async function lookForUnfinished(seat: Seat): Promise<void> {
  const { books, client, process } = seat;
  const { draw } = books;
  const found = await client.unfinished();
  if (found === undefined || (found.isRunning && draw.chance(0.7))) return;
  const job = books.jobIn((found.input as JobInput).label);
  await process.sleep(draw.small(0, 1_000, 4));
  if (!job.isDoomed && draw.chance(0.7)) {
    await new JobCall(seat, job, found).run('fickle');
    return;
  }
  books.count('abandonments');
  books.trace?.(`job ${job.id}: ${client.kind} ${process.address} abandons`);
  await (draw.chance(0.7) ? found.abandon() : client.abandon());
}

/** Without faults and other users, one resume ends whatever call is open. */
export async function finishOpenCall(seat: Seat): Promise<void> {
  const { books, audit, client } = seat;
  const found = await client.unfinished();
  if (found === undefined) {
    if (audit.openJob !== undefined)
      books.violation('any-holder-finishes-a-call', audit.openJob, 'it is not found');
    return;
  }
  const job = books.jobIn((found.input as JobInput).label);
  const error = await new JobCall(seat, job, found).run('patient');
  books.count('finished by another');
  if (job.isDoomed) await found.abandon();
  if (audit.openJob !== undefined)
    books.violation(
      'any-holder-finishes-a-call',
      job,
      `it is still open after ${error?.message ?? 'its answer'}`,
    );
}

/** Without faults, racing changes all succeed. */
export async function race(seat: Seat): Promise<void> {
  const { books } = seat;
  let job = drawJob(seat);
  while (JSON.stringify(job.order.program).includes('throw')) job = drawJob(seat);
  const error = await new JobCall(seat, job).run('patient');
  if (error !== undefined && error.code !== 'declined')
    books.violation('racing-calls-succeed', job, `${error.code}: ${error.message}`);
}
