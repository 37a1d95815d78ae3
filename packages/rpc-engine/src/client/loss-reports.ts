import { lossesText } from '@rserpool/pool-engine/internal';
import type { PoisonRule } from '@rserpool/pool-engine/internal';
import { poolHandleText } from '@rserpool/wire';
import type { CallClientOptions } from './client-options.ts';
import type { ServerLink } from './server-link.ts';

/** A gateway's callers choose the name. */
const maxMethodLength = 200;

type Losses = Pick<PoisonRule, 'total' | 'serverNames'>;

/** What has happened to the calls of one method. */
interface MethodLosses {
  /** Once for each call and server. */
  losses: number;
  givenUp: number;
}

/** Names the methods of calls that lose their servers. A crash gives one warning for each method, however many calls it hits. */
export class LossReports {
  readonly #options: CallClientOptions;
  readonly #byMethod = new Map<string, MethodLosses>();
  /** For each lost server: the warnings that were logged, as event and method. */
  readonly #warnings = new WeakMap<ServerLink, Set<string>>();

  constructor(options: CallClientOptions) {
    this.#options = options;
  }

  /** For metrics. Callers can make up names, so methods that the lost server lacks are counted as `(unknown)`. */
  get byMethod(): ReadonlyMap<string, Readonly<MethodLosses>> {
    return this.#byMethod;
  }

  onLoss(lost: ServerLink, method: string): void {
    this.#countsOf(lost, method).losses++;
  }

  warn(lost: ServerLink, method: string, losses: Losses): void {
    const advice =
      'That call, or another one at those servers, may crash or block them. Check their logs, and the network.';
    this.#log('servers lost during call', lost, method, losses, advice);
  }

  /** @param lost the last server that the call has lost */
  onGivenUp(lost: ServerLink, method: string, losses: Losses): void {
    const advice =
      "The call has failed with 'gave-up', since it may be what kills them. Check their logs, and the network.";
    this.#countsOf(lost, method).givenUp++;
    this.#log('call given up', lost, method, losses, advice);
  }

  #countsOf({ welcome }: ServerLink, method: string): MethodLosses {
    const name = welcome?.methods.includes(method) === true ? method : '(unknown)';
    const counts = this.#byMethod.get(name) ?? { losses: 0, givenUp: 0 };
    this.#byMethod.set(name, counts);
    return counts;
  }

  #log(event: string, lost: ServerLink, fullMethod: string, losses: Losses, advice: string): void {
    const method = fullMethod.slice(0, maxMethodLength);
    const warning = `${event}: ${method}`;
    const warnings = this.#warnings.get(lost) ?? new Set();
    if (warnings.has(warning)) return;
    this.#warnings.set(lost, warnings.add(warning));
    const pool = poolHandleText(this.#options.poolHandle);
    // The console drops repeated texts, so this one has the names too.
    const text = `${lossesText(losses.total)} during a call of '${method}' in pool '${pool}'. ${advice}`;
    this.#options.host.log('warn', event, { text, pool, method, servers: losses.serverNames.join(', ') });
  }
}
