import { type Log, type Policy, PoolElement, type ServedSession } from '@rserpool/pool';
import type { PolicyModule, PoolElementOptions } from '@rserpool/pool';
import { PolicyReporter, consoleLog, withSctpByDefault } from '@rserpool/pool/internal';
import { serviceCookies } from './service-cookies.ts';

/** Options of every service. */
export type ServiceOptions = Omit<
  PoolElementOptions,
  'pool' | 'serve' | 'maxSessions' | 'capacity' | 'commits' | 'resumable'
> & {
  /** Default: the pool that RSPLIB uses for this service. */
  readonly pool?: string;
  /** Maximum number of sessions. Further clients go to other elements. With a least-used policy, the load is sessions / maxSessions. Default 100. */
  readonly maxSessions?: number;
};

/**
 * Sessions that an element of echo or ping-pong serves at the same time. More are rejected. Set it with `maxSessions` or `serve
 * --max-sessions`.
 */
export const defaultMaxSessions = 100;

const defaultPolicy: Policy = { name: 'round-robin' };

/** Registers an element that serves each session with `serve`, and reports its load. */
export async function serveSessions(
  { policyModule, ...options }: ServiceOptions & { readonly pool: string },
  serve: (session: ServedSession) => Promise<void>,
): Promise<PoolElement> {
  const maxSessions = options.maxSessions ?? defaultMaxSessions;
  const load = new SessionLoad(policyModule ?? options.policy ?? defaultPolicy, maxSessions, 1, options.log);
  const element = await PoolElement.register({
    ...withSctpByDefault(options),
    cookies: serviceCookies(options),
    policy: load.policy,
    maxSessions,
    commits: false,
    serve: async (session) => {
      load.sessionOpened();
      // The services save their state after every reply, so their sessions can move at any time.
      session.on('drain', () => void session.close());
      try {
        await serve(session);
      } finally {
        load.sessionClosed();
      }
    },
  });
  load.reportTo(element);
  return element;
}

/** The part of a PoolElement that reports a changed load. */
interface LoadListener {
  updatePolicy(policy: Policy): void;
}

/** Reports the number of sessions divided by the maximum as the load of an element, if its policy has a load. */
export class SessionLoad {
  readonly #policy: Policy | PolicyReporter;
  readonly #capacity: number;
  readonly #maxSessions: number;
  readonly #dependsOnSessions: boolean;
  #listener: LoadListener | undefined;
  #sessions = 0;

  /** @param policy its load is ignored */
  constructor(policy: Policy | PolicyModule, maxSessions: number, capacity = 1, log: Log = consoleLog) {
    this.#dependsOnSessions = 'load' in policy || 'report' in policy;
    this.#capacity = capacity;
    this.#policy = 'createOrder' in policy ? new PolicyReporter(policy, log) : policy;
    this.#maxSessions = maxSessions;
  }

  get sessions(): number {
    return this.#sessions;
  }

  /**
   * The policy with the current load. While a custom policy fails, its last report stands, and sessions go on.
   * @throws RSerPoolError invalid-argument if its first report fails
   */
  get policy(): Policy {
    if (this.#policy instanceof PolicyReporter)
      return this.#policy.report({
        sessions: this.#sessions,
        maxSessions: this.#maxSessions,
        capacity: this.#capacity,
      });
    if (!('load' in this.#policy)) return this.#policy;
    return { ...this.#policy, load: Math.min(this.#sessions / this.#maxSessions, 1) };
  }

  /** Reports to the element from now on. If sessions have already opened during its registration, reports at once. */
  reportTo(listener: LoadListener): void {
    this.#listener = listener;
    if (this.#sessions > 0) this.#update();
  }

  sessionOpened(): void {
    this.#sessions++;
    this.#update();
  }

  sessionClosed(): void {
    this.#sessions--;
    this.#update();
  }

  #update(): void {
    if (this.#dependsOnSessions) this.#listener?.updatePolicy(this.policy);
  }
}
