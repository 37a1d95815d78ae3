import { ErrorCode, PoolElement, RSerPoolError, silent } from '@rserpool/pool';
import type { Policy, PoolElementOptions } from '@rserpool/pool';
import { maxKeepMs, timingThatKeeps } from '../conversation.ts';
import { wrongInput } from '../errors.ts';
import type { FairSlots } from '../engine/fair-slots.ts';
import { withJobTransport } from '../job-transport.ts';
import { JobGuard } from '../permit.ts';
import { JobSession } from './job-session.ts';
import type { JobWorkshop } from './job-session.ts';
import { usableCpus } from './usable-cpus.ts';
import { newWorkshop, scratchCheck } from './workshop.ts';

/** The pool of the scripting service, as in RSPLIB. */
export const scriptingPool = 'ScriptingPool';

export interface ScriptingServiceOptions extends Omit<
  PoolElementOptions,
  'pool' | 'serve' | 'service' | 'commits' | 'resumable'
> {
  /** Default {@link scriptingPool}. */
  readonly pool?: string;
  /** Job slots. Default: the number of CPUs, within the quota of a container. */
  readonly jobs?: number | undefined;
  /** A file with the SSH keys whose jobs may run. Without it, only this account on this machine can send jobs. */
  readonly allow?: string | undefined;
  /** Instead of `allow`: every account on this machine can run programs as this one. */
  readonly allowLocal?: boolean | undefined;
  /** Instead of `allow`: whoever can reach the element can run programs here. Users of RSPLIB need this, because they cannot sign. */
  readonly allowUnsigned?: boolean | undefined;
}

/**
 * Joins the pool of the scripting service, and runs what `rserpool run` sends.
 * @throws RSerPoolError as `PoolElement.register`; invalid-argument if others could send jobs, and there is no `allow`
 */
export async function serveScripting({
  jobs = usableCpus(),
  allow,
  allowLocal = false,
  allowUnsigned = false,
  pool = scriptingPool,
  ...options
}: ScriptingServiceOptions): Promise<PoolElement> {
  if (process.platform === 'win32')
    throw wrongInput(
      'jobs need a POSIX shell and process groups, which Windows lacks: serve them in WSL. `rserpool run` works here',
    );
  if ([allow !== undefined, allowLocal, allowUnsigned].filter(Boolean).length > 1)
    throw wrongInput('expected only one of allow, allowLocal and allowUnsigned');
  const { log = silent } = options;
  const listen = allow === undefined && !allowUnsigned ? { listen: onlyHere(options) } : {};
  const guard = allow === undefined ? undefined : new JobGuard(allow, pool, log);
  const rule = guard ?? (allowLocal || allowUnsigned ? 'everybody' : 'owner');
  const basics = newWorkshop({ jobs, rule, log });
  // With degradation, users that select at the same time do not all take the same element.
  const policy = options.policy ?? { name: 'least-used-degradation', load: 0, degradation: 1 / jobs };
  const hasScratch = scratchCheck(basics.scratch, (text) => {
    if (text !== undefined) log('error', 'no scratch space', { text });
  });
  const registered = PoolElement.register({
    ...withJobTransport(options),
    ...listen,
    pool,
    policy,
    timing: { ...timingThatKeeps(maxKeepMs), ...options.timing },
    cookies: 'plain', // jobs have no state
    healthy: () => hasScratch() && (options.healthy?.() ?? true),
    commits: false,
    serve: async (session) => new JobSession(session, await workshop).run(),
  });
  const workshop: Promise<JobWorkshop> = registered.then((element) => {
    element.signal.addEventListener('abort', () => basics.runner.processes.shutdown.leave());
    const reportLoad = loadReporter(element, policy, basics.slots);
    return { ...basics, reportLoad };
  });
  await workshop;
  return registered;
}

function loadReporter(element: PoolElement, policy: Policy, slots: FairSlots): () => void {
  let reported = 0;
  return () => {
    const load = slots.taken / slots.total;
    if (load !== reported && 'load' in policy) element.updatePolicy({ ...policy, load });
    reported = load;
  };
}

/** @returns where to listen, so that programs on other machines cannot send jobs */
function onlyHere({ listen = '127.0.0.1:0', registrars = [], announce }: ScriptingServiceOptions): string {
  const isHere = (address: string): boolean => /^(\w+:\/\/)?(127\.|localhost|\[::1\]|::1$)/.test(address);
  if (announce === undefined && [listen, ...registrars].every(isHere)) return listen;
  throw new RSerPoolError(
    ErrorCode.invalidArgument,
    'allow: expected a file with the SSH keys whose jobs may run here, because other machines could send some',
  );
}
