import { NodeHost, PoolElement, silent } from '@rserpool/pool';
import type { Host, ServedSession } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import { defaultMaxSessions, SessionLoad } from '../serve-sessions.ts';
import { serviceCookies } from '../service-cookies.ts';
import type { ServiceOptions } from '../serve-sessions.ts';
import { decodeJobMessage, encodeJobMessage } from './job-messages.ts';
import { ServedJob } from './served-job.ts';
import type { JobElement } from './served-job.ts';
import { SharedProcessor } from './shared-processor.ts';

/** The pool that RSPLIB's CalcApp programs use. */
export const calcAppPool = 'CalcAppPool';

export interface CalcAppServiceOptions extends ServiceOptions {
  /** Shared equally by the jobs. Default 1,000,000. */
  readonly calculationsPerSecond?: number | undefined;
  /** Work for a job between two state cookies. Default 5,000,000, as in RSPLIB. */
  readonly calculationsPerCookie?: number | undefined;
}

/**
 * Registers an element of the calculation service, the workload model of the RSerPool papers. `maxSessions` and the load count jobs.
 * @throws RSerPoolError like PoolElement.register
 */
export async function serveCalcApp(options: CalcAppServiceOptions = {}): Promise<PoolElement> {
  const {
    calculationsPerSecond = 1e6,
    calculationsPerCookie = 5e6,
    maxSessions = defaultMaxSessions,
    pool = calcAppPool,
    policy = { name: 'round-robin' },
    policyModule,
    ...others
  } = options;
  const host = new NodeHost(options.log ?? silent);
  const load = new SessionLoad(policyModule ?? policy, maxSessions, calculationsPerSecond, options.log);
  const processor = new SharedProcessor(host, calculationsPerSecond, (jobs) =>
    jobs > load.sessions ? load.sessionOpened() : load.sessionClosed(),
  );
  const shared = { processor, calculationsPerCookie, admits: () => processor.size < maxSessions };
  const element = await PoolElement.register({
    ...withSctpByDefault(others),
    pool,
    cookies: serviceCookies(others),
    policy: load.policy,
    commits: false,
    serve: (session) => serveJob(session, shared, host),
  });
  load.reportTo(element);
  return element;
}

function serveJob(session: ServedSession, element: JobElement, host: Host): void {
  session.carry((engine) => {
    const job = new ServedJob(element, {
      send(type, about) {
        // A user that asks without reading the answers must not fill the memory.
        if (!engine.send(encodeJobMessage(type, about))) engine.pause();
      },
      saveState: (cookie) => void engine.sendCookie(cookie),
      reject: () => engine.reject(),
    });
    session.on('drain', () => {
      job.save();
      job.stop();
      void session.close();
    });
    return {
      onState: (cookie) => job.onState(cookie),
      onMessage({ data }) {
        const message = decodeJobMessage(data);
        if (message !== undefined) job.onMessage(message.type, message);
        else {
          host.log('warn', 'not a CalcApp message', { peer: session.peer });
          void session.close();
        }
      },
      onWritable: () => engine.resume(),
      onDown: () => job.stop(),
    };
  });
}
