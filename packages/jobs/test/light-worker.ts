import { PoolElement, silent } from '@rserpool/pool';
import type { PoolElementOptions } from '@rserpool/pool';
import { JobSession } from '../src/element/job-session.ts';
import type { JobWorkshop } from '../src/element/job-session.ts';
import { newWorkshop } from '../src/element/workshop.ts';
import { FairSlots } from '../src/engine/fair-slots.ts';

let shared: JobWorkshop | undefined;

/**
 * A worker with one slot, for tests that need hundreds. All share one scratch folder and one keeper process, whereas each call of
 * `serveScripting` makes its own, which last until the process exits.
 */
export function startLightWorker(options: PoolElementOptions): Promise<PoolElement> {
  shared ??= newWorkshop({ jobs: 1, rule: 'everybody', log: silent });
  const workshop = { ...shared, slots: new FairSlots(1) };
  return PoolElement.register({
    ...options,
    cookies: 'plain',
    commits: false,
    serve: (session) => new JobSession(session, workshop).run(),
  });
}
