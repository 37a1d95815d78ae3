// How a client's `around` hooks are nested, with and without the option `strictHooks`.
import { ErrorCode } from '@rserpool/pool';
import { CallError, errorOfCall } from '../call-error.ts';
import { nested } from '../hooks.ts';
import type { ClientHook } from '../hooks.ts';
import type { CallRequest } from './call-request.ts';
import { isClosedError } from './call-tries.ts';
import type { CallTries } from './call-tries.ts';
import type { OutgoingCall } from './outgoing-call.ts';

/** Runs all hooks of a client around one call. */
export type HookChain = (tries: CallTries) => unknown;

/** A try can outlive its hook, and a hook can end a stream without an error. Released programs may rely on both. */
export function lenientChain(hooks: ClientHook | readonly ClientHook[]): HookChain {
  const around = nested(hooks);
  return (tries) => around(tries.call, () => tries.start());
}

/** No try outlives its hook, and a stream ends without an error only if it is complete. */
export function strictChain(hooks: ClientHook | readonly ClientHook[]): HookChain {
  const list = [hooks].flat();
  return (tries) => {
    tries.request.reader.verifyEnd = () => servedEndOf(tries.request);
    const runFrom = (index: number, outer?: HookScope): Promise<unknown> => {
      const hook = list[index];
      if (hook === undefined || outer?.hasEnded === true) return tries.start(outer);
      const scope = new HookScope(outer);
      return scope.run(() => hook(tries.call, () => scope.track(runFrom(index + 1, scope))));
    };
    return runFrom(0);
  };
}

/** One run of one hook. It owns the tries that are made inside it, also by inner hooks. */
export class HookScope {
  readonly #outer: HookScope | undefined;
  readonly #tries: OutgoingCall[] = [];
  /** The promises from `next` that have not settled. */
  readonly #pending = new Set<Promise<unknown>>();
  #state: 'waiting' | 'has-result' | 'ended' = 'waiting';

  constructor(outer: HookScope | undefined) {
    this.#outer = outer;
  }

  get hasEnded(): boolean {
    return this.#state === 'ended' || this.#outer?.hasEnded === true;
  }

  add(outgoing: OutgoingCall): void {
    this.#tries.push(outgoing);
    this.#outer?.add(outgoing);
  }

  /** Wraps a promise that `next` returns to this hook. */
  track(result: Promise<unknown>): Promise<unknown> {
    const tracked: Promise<unknown> = result.then(
      (value) => {
        this.#pending.delete(tracked);
        if (this.#state === 'waiting') this.#state = 'has-result';
        return value;
      },
      (thrown: unknown) => {
        this.#pending.delete(tracked);
        // Cancelling a try that nobody awaits must not crash the process.
        if (this.hasEnded || isClosedError(thrown)) tracked.catch(() => undefined);
        throw thrown;
      },
    );
    this.#pending.add(tracked);
    return tracked;
  }

  async run(hook: () => unknown): Promise<unknown> {
    let forgotten: Promise<unknown> | undefined;
    try {
      const value = await hook();
      if (value !== undefined || this.#state === 'has-result') return value;
      [forgotten] = this.#pending;
    } finally {
      this.#state = 'ended';
      // The last goes first, so that none starts in place of a cancelled one.
      for (const outgoing of this.#tries.toReversed()) outgoing.onHookEnded();
    }
    // After a forgotten `return`, the caller gets the error of the cancelled try, since `undefined` would look like a success.
    return forgotten;
  }
}

/** How the server has ended a stream, whatever the hooks have returned. */
function servedEndOf(request: CallRequest): Promise<unknown> {
  if (request.reader.call !== undefined) return request.reader.call.result;
  const message = `${request.method}: an 'around' hook has returned before the stream was requested. Exclude streams from a hook that caches or deduplicates calls.`;
  return Promise.reject(errorOfCall(request, new CallError(ErrorCode.aborted, message)));
}
