import { AsyncLocalStorage } from 'node:async_hooks';
import { deferred } from '@rserpool/pool/internal';
import type { ClientHook } from '../calls/hooks.ts';
import type { CallRequest } from './call-request.ts';
import { CallTries } from './call-tries.ts';
import { runHooks } from './hook-chain.ts';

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
  readonly #hooks: readonly ClientHook[];
  readonly #queue: Queue = { last: undefined };

  constructor(hooks: readonly ClientHook[]) {
    this.#hooks = hooks;
  }

  make(request: CallRequest): Promise<unknown> {
    if (request.target.session === undefined) return this.#run(request, undefined);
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
    return request.isSave || isOurs ? tries.start().result : runHooks(this.#hooks, tries);
  }
}
