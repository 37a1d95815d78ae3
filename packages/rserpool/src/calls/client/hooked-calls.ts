import { AsyncLocalStorage } from 'node:async_hooks';
import { deferred } from '@rserpool/pool/internal';
import { clearTimeout, setTimeout } from '@rserpool/transport';
import type { CallRequest } from './call-request.ts';
import { CallTries } from './call-tries.ts';
import type { HookChain } from './hook-chain.ts';

/** The turn of the call whose hook is running. */
interface Turn {
  readonly calls: HookedCalls;
  /** For the calls that the hook itself makes on its session, such as a login. They go first, or it would wait for ever. */
  readonly inner: Queue;
  isOver: boolean;
}
interface Queue {
  /** Resolves when the last call in it has had its turn. */
  last: Promise<unknown> | undefined;
}

const turns = new AsyncLocalStorage<Turn | undefined>();

/** Calls that `work` makes wait for their turn, even if it runs in the async context of a hook. */
export function outsideHooks<Result>(work: () => Result): Result {
  return turns.run(undefined, work);
}

/**
 * The calls of one session, or those without one, inside the application's hooks. A hook may wait before it makes its call, and may make it
 * again. So a call of a session is sent only when the hooks of those before it have ended.
 */
export class HookedCalls {
  readonly #around: HookChain;
  readonly #queue: Queue = { last: undefined };

  constructor(around: HookChain) {
    this.#around = around;
  }

  make(request: CallRequest): Promise<unknown> {
    const { session, pool } = request.target;
    if (session === undefined || !pool.rules.queuesHookedCalls) return this.#run(request, undefined);
    const outer = turns.getStore();
    const queue = outer?.calls === this && !outer.isOver ? outer.inner : this.#queue;
    const before = queue.last;
    const turn: Turn = { calls: this, inner: { last: before }, isOver: false };
    const over = deferred();
    const end = (): void => {
      turn.isOver = true;
      over.resolve();
    };
    const last = over.promise.then(async () => {
      await before;
      if (queue.last === last) queue.last = undefined;
    });
    queue.last = last;
    request.reader.onStream = end;
    return turns.run(turn, () => this.#run(request, before)).finally(end);
  }

  #run(request: CallRequest, before: Promise<unknown> | undefined): Promise<unknown> {
    const tries = new CallTries(request, before);
    const { methods, hasOwnSave } = request.target.pool.client.survey;
    const isOurs =
      request.method === 'save' &&
      request.target.session !== undefined &&
      methods !== undefined &&
      !hasOwnSave;
    const result = new Promise((resolve) =>
      resolve(request.isSave || isOurs ? tries.start() : this.#around(tries)),
    );
    result.catch(() => tries.onHooksFailed());
    if (request.reader.call === undefined && tries.limit === undefined) warnIfStalled(request, result);
    return result;
  }
}

const minStallMs = 1_000;
const maxStallMs = 10_000;
const warnedPools = new WeakSet<object>();

/** Warns once per client of a hook that does not call `next`. Failing the call would break hooks that queue calls or return a fallback. */
function warnIfStalled(
  { target: { pool }, method, options, reader }: CallRequest,
  result: Promise<unknown>,
): void {
  const waitMs = Math.min(maxStallMs, Math.max(minStallMs, options.timeoutMs ?? pool.timeoutMs));
  const timer = setTimeout(() => {
    if (reader.call !== undefined || warnedPools.has(pool)) return;
    warnedPools.add(pool);
    const text = `${method}: an 'around' hook has not called 'next' after ${waitMs} ms. Timeouts, signals and close() do not interrupt a hook, so give what it awaits its own timeout.`;
    pool.host.log('warn', 'client hook is waiting', { text, pool: pool.name });
  }, waitMs).unref();
  const stop = (): void => clearTimeout(timer);
  result.then(stop, stop);
}
