// Nests a client's `around` hooks. No hook can lose the call's outcome, and no try outlives a hook that has made it.
import { ErrorCode } from '@rserpool/pool';
import { CallError, errorOfCall } from '../calls/call-error.ts';
import { checkedHook } from '../calls/checked-hook.ts';
import type { ClientCall, ClientHook } from '../calls/hooks.ts';
import type { CallRequest } from './call-request.ts';
import type { CallTries } from './call-tries.ts';
import { HookLimit } from './hook-limit.ts';
import type { OutgoingCall } from './outgoing-call.ts';

/** Runs the hooks around one call, within its timeout and its signals. @param hooks the outermost one first */
export function runHooks(hooks: readonly ClientHook[], tries: CallTries): Promise<unknown> {
  const limit = new HookLimit(tries);
  const errorOf = (_: ClientCall, text: string): Error => tries.errorOf(ErrorCode.invalidArgument, text);
  const startTry = (scope: HookScope | undefined): Promise<unknown> => {
    const rejection = limit.rejectionOfTry();
    if (rejection !== undefined) return rejection;
    const outgoing = tries.start();
    scope?.onTry(outgoing);
    limit.onTry(outgoing);
    return outgoing.result;
  };
  const runFrom = (index: number, outer?: HookScope): Promise<unknown> => {
    if (outer?.hasEnded === true) return Promise.reject(lateTryError(tries.request));
    const hook = hooks[index];
    if (hook === undefined) return startTry(outer);
    const scope = new HookScope(outer);
    return scope.run(() => checkedHook(hook, errorOf)(tries.call, () => runFrom(index + 1, scope)));
  };
  return limit.run(() => runFrom(0));
}

/** One run of one hook. It owns the tries that are made inside it, also by inner hooks. */
class HookScope {
  readonly #outer: HookScope | undefined;
  /** Only this try can still be open, since a hook may call `next` again only after that has failed. */
  #lastTry: OutgoingCall | undefined;
  #hasEnded = false;

  constructor(outer: HookScope | undefined) {
    this.#outer = outer;
  }

  get hasEnded(): boolean {
    return this.#hasEnded || this.#outer?.hasEnded === true;
  }

  onTry(outgoing: OutgoingCall): void {
    this.#lastTry = outgoing;
    this.#outer?.onTry(outgoing);
  }

  async run(hook: () => unknown): Promise<unknown> {
    try {
      return await hook();
    } finally {
      this.#hasEnded = true;
      this.#lastTry?.onHookEnded();
    }
  }
}

function lateTryError(request: CallRequest): CallError {
  const message = `${request.method}: 'next' was called after an 'around' hook had ended, so this try was not sent`;
  return errorOfCall(
    request,
    new CallError(ErrorCode.aborted, message, { done: Promise.resolve(undefined) }),
  );
}
