import { usageError } from '@rserpool/rpc-engine';
import type { Call } from '../calls/call-types.ts';
import { declareLive } from './handler-call.ts';

/**
 * Declares that a stream is a subscription: it yields events as they happen, and cannot repeat them. Call it before the first `yield`.
 *
 * After a failover, the handler starts again on another server, and the reader gets every item of that run. **Events between the two runs
 * are missed**, and so are those that had not yet reached the client. If none may be lost, read them from a stored log and skip the first
 * `call.received` instead.
 *
 * A reader that falls behind gets the error 'too-slow' once 16 MiB of events wait for it, or when the server runs short of memory.
 *
 * A live stream can neither have steps nor change the session state.
 * @throws TypeError after the first item or step, outside of the handler, or if the argument is not the handler's Call
 * @example
 * ```ts
 * import { EventEmitter, on } from 'node:events';
 * import { type Call, liveStream } from 'rserpool/rpc';
 *
 * const sales = new EventEmitter();
 *
 * export const shop = {
 *   async *onSale(_: undefined, call: Call) {
 *     liveStream(call);
 *     for await (const [sale] of on(sales, 'sale', { signal: call.signal })) yield sale;
 *   },
 * };
 * ```
 */
export function liveStream(call: Call): void {
  const declare: unknown = Reflect.get(Object(call) as object, declareLive);
  if (typeof declare !== 'function')
    throw usageError(
      "liveStream: expected the handler's second parameter, as in 'async *onSale(input, call) { liveStream(call); … }'",
    );
  declare.call(call);
}
