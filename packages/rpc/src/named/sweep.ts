import { finishMethod } from '@rserpool/rpc-engine';
import { ErrorCode } from '@rserpool/pool';
import { checkOptions, waitFor } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { invalid } from '../calls/entry-options.ts';
import { type CallOptions, callChecks } from '../client/call-options.ts';
import { methodsOfSession } from '../client/remote-object.ts';
import type { NamedSessionOptions } from '../client/session-of.ts';

const concurrentSessions = 8;

/**
 * Finishes the unfinished calls of a pool's named sessions, in one pass over the store's `listUnfinished`. It skips calls that are still
 * running or need a decision, such as a stopped stream. Several processes may sweep at once. Hooks see `$unfinished`, and then the call.
 * @param holder a client or a `handler` with a `store`
 * @param options `meta` must identify a caller that the hooks and `owner` admit. `timeoutMs` applies to the list, and to each session.
 * @returns the ids of the sessions whose calls it has finished, and those that have failed, each of which is also logged
 * @throws RSerPoolError `invalid-argument` without `listUnfinished`, or `timeout` or `aborted` while it waits for the list; or the store's error
 * @example
 * ```ts
 * import { type Sessions, sweep } from 'rserpool/rpc';
 *
 * declare const orders: Sessions<object>;
 * export const { finished, failed } = await sweep(orders, { meta: { service: 'sweeper' } });
 * ```
 */
export async function sweep(
  holder: { session(options: NamedSessionOptions): object },
  options: Pick<CallOptions, 'meta' | 'signal' | 'timeoutMs'> = {},
): Promise<{ finished: string[]; failed: { id: string; error: Error }[] }> {
  const methodsOf = (id: string) => methodsOfSession('sweep', holder.session({ id }));
  const { pool } = methodsOf('any'); // does no I/O, and throws without a store
  if (pool.store?.listUnfinished === undefined)
    throw invalid("sweep: the store has no method 'listUnfinished'. Add it, as the manual's stores do.");
  const { meta, signal, timeoutMs } = callChecks;
  const given = checkOptions('sweep', options, { meta, signal, timeoutMs });
  const prefix = `${encodeURIComponent(pool.name)}/`;
  const names = await waitFor(pool.host, pool.store.listUnfinished(prefix), {
    what: 'sweep',
    timeoutMs: given.timeoutMs ?? pool.timeoutMs,
    signal: given.signal,
    obstacle: () => ({ code: ErrorCode.timeout, event: 'store slow', text: "no answer to 'listUnfinished'" }),
  });
  const result: Awaited<ReturnType<typeof sweep>> = { finished: [], failed: [] };
  const remaining = names.values().filter((name) => name.startsWith(prefix)); // shared by the workers
  const work = async (): Promise<void> => {
    for (const name of remaining) {
      const id = name.slice(prefix.length);
      try {
        if ((await methodsOf(id).call(finishMethod, undefined, given)) === true) result.finished.push(id);
      } catch (error) {
        result.failed.push({ id, error: error as Error });
        pool.host.log('warn', 'sweep failed', { text: messageOf(error), pool: pool.name, session: id });
      }
    }
  };
  await Promise.all(Array.from({ length: concurrentSessions }, work));
  return result;
}
