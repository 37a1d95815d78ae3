import type { PoolElementEvent, Timer } from '@rserpool/core';
import type { ElementDescription, Labels, ServiceState } from '@rserpool/wire';
import { serverLabels } from './labels.ts';
import type { Network } from './network.ts';
import type { PoolElementOptions } from './pool-element-options.ts';
import type { ServedSession } from './served-session.ts';
import { deferred, spread } from './waiting.ts';

/** Default time for sessions to leave a server. */
export const drainTimeoutMs = 10_000;

interface Parts {
  readonly network: Network;
  readonly sessions: ReadonlySet<ServedSession>;
  readonly onChange: (state: ServiceState) => void;
}

/** Takes an element out of service and back when operators say so. It stays registered meanwhile, so that they can still find it. */
export class ElementService {
  state: ServiceState = 'serving';
  readonly #parts: Parts;
  readonly #pool: string;
  readonly #labels: Labels;
  readonly #takesOrders: boolean;
  /** Of the drain in progress. */
  #timers: readonly Timer[] = [];

  /** @throws RSerPoolError invalid-argument for too many labels */
  constructor({ pool, labels, allowDrain }: PoolElementOptions, parts: Parts) {
    this.#parts = parts;
    this.#pool = pool;
    this.#labels = serverLabels(labels);
    this.#takesOrders = allowDrain ?? parts.network.security.rules !== undefined;
  }

  get description(): ElementDescription {
    return { labels: this.#labels, ...(this.#takesOrders && { state: this.state }) };
  }

  ordered({ action, operator }: PoolElementEvent & { type: 'ordered' }): void {
    const { host, security } = this.#parts.network;
    const pool = this.#pool;
    const text = this.#takesOrders
      ? security.rules?.denial(operator, 'operate')
      : "the option 'allowDrain' is off";
    if (text !== undefined) host.log('warn', 'drain refused', { text, pool });
    if (text !== undefined || (action === 'resume') === (this.state === 'serving')) return;
    host.log('warn', action === 'drain' ? 'taken out of service' : 'put back into service', {
      pool,
      operator: operator ?? 'unknown',
    });
    if (action === 'drain') void this.#drain();
    else this.#become('serving');
  }

  async #drain(): Promise<void> {
    const { host } = this.#parts.network;
    const sessions = [...this.#parts.sessions];
    this.#become('draining');
    const timers = [
      host.setTimer(0.8 * drainTimeoutMs, () => {
        for (const session of sessions) session.close();
      }),
      host.setTimer(drainTimeoutMs, () => {
        for (const session of sessions) session.abort();
      }),
    ];
    this.#timers = timers;
    void spread(sessions, drainTimeoutMs / 4, (session) => this.#timers === timers && session.emit('drain'));
    await Promise.all(sessions.map(sessionEnd));
    if (this.#timers === timers) this.#become('drained');
  }

  #become(state: ServiceState): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers = [];
    this.state = state;
    this.#parts.onChange(state);
  }
}

export function sessionEnd(session: ServedSession): Promise<void> {
  if (session.signal.aborted) return Promise.resolve();
  const end = deferred();
  session.once('end', () => end.resolve());
  return end.promise;
}
