import type { PoolElementOptions } from 'rserpool';
import { type Log, NodeHost, PoolElement, type Policy, type ServedSession } from 'rserpool';
import { consoleLog, policyFailureLog } from 'rserpool/internal';
import { type PolicyModule, reportedPolicy } from './policy-module.ts';

/** Options of every service. */
export type ServiceOptions = Omit<PoolElementOptions, 'pool' | 'serve' | 'maxSessions'> & {
  /** Default: the pool that RSPLIB uses for this service. */
  readonly pool?: string;
  /** Maximum number of sessions. Further clients go to other elements. With a least-used policy, the load is sessions / maxSessions. Default 100. */
  readonly maxSessions?: number;
  /** A custom policy, instead of `policy`. The registrars need it, too. */
  readonly policyModule?: PolicyModule;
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
    ...options,
    policy: load.policy,
    maxSessions,
    serve: async (session) => {
      load.sessionOpened();
      // The services save their state after every reply, so their sessions can move at any time.
      session.on('drain', () => session.close());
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
  readonly #policy: Policy | PolicyModule;
  readonly #capacity: number;
  readonly #maxSessions: number;
  readonly #logFailure: (error: unknown, method: string) => void;
  #reported: Policy | undefined;
  #listener: LoadListener | undefined;
  #sessions = 0;

  /** @param policy its load is ignored */
  constructor(policy: Policy | PolicyModule, maxSessions: number, capacity = 1, log: Log = consoleLog) {
    this.#logFailure = policyFailureLog(policy.name, new NodeHost(log));
    this.#capacity = capacity;
    this.#policy = policy;
    this.#maxSessions = maxSessions;
  }

  get sessions(): number {
    return this.#sessions;
  }

  /**
   * The policy with the current load. While a custom policy fails, its last report stands, and sessions go on.
   * @throws Error if its first report fails
   */
  get policy(): Policy {
    if ('createOrder' in this.#policy) {
      const status = { sessions: this.#sessions, maxSessions: this.#maxSessions, capacity: this.#capacity };
      const onError = (error: unknown): Policy | undefined => {
        this.#logFailure(error, 'report');
        return this.#reported;
      };
      this.#reported = reportedPolicy(this.#policy, status, onError);
      if (this.#reported !== undefined) return this.#reported;
      throw new Error(`policy ${this.#policy.name}: its first report() has failed`);
    }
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
    if ('load' in this.#policy || 'report' in this.#policy) this.#listener?.updatePolicy(this.policy);
  }
}
