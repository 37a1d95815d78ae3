import { lossesText } from '@rserpool/pool-engine/internal';
import type { ServerLosses } from '@rserpool/pool-engine/internal';
import { poolHandleText } from '@rserpool/wire';
import type { CallClientOptions } from './client-options.ts';
import type { ServerLink } from './server-link.ts';

/** A gateway's callers choose the name. */
const maxMethodLength = 200;

/** Names the methods of calls that keep losing their servers. A crash gives one warning for each method, however many calls it hits. */
export class LossWarnings {
  readonly #options: CallClientOptions;
  readonly #warnedMethods = new WeakMap<ServerLink, Set<string>>();

  constructor(options: CallClientOptions) {
    this.#options = options;
  }

  warn(lost: ServerLink, fullMethod: string, { total, servers }: ServerLosses): void {
    const method = fullMethod.slice(0, maxMethodLength);
    const warned = this.#warnedMethods.get(lost) ?? new Set();
    if (warned.has(method)) return;
    this.#warnedMethods.set(lost, warned.add(method));
    const pool = poolHandleText(this.#options.poolHandle);
    // The console drops repeated texts, so this one has the names too.
    const text = `${lossesText(total)} during a call of '${method}' in pool '${pool}'. That call, or another one at those servers, may crash or block them. Check their logs; 'maxDeliveryAttempts' limits the damage.`;
    this.#options.host.log('warn', 'servers lost during call', {
      text,
      pool,
      method,
      servers: servers.join(', '),
    });
  }
}
