import { AsyncLocalStorage } from 'node:async_hooks';
import { callFailures } from '@rserpool/core';
import { clearTimeout, setTimeout } from '@rserpool/transport';
import { warnOnce } from '../../compatibility/deprecations.ts';
import { deferred } from '../../waiting.ts';
import { CallError } from '../call-error.ts';
import type { CallRequest } from './call-request.ts';
import { ClientCall, checkMeta } from '../hooks.ts';
import type { ClientHook } from '../hooks.ts';
import { OutgoingCall } from './outgoing-call.ts';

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
  readonly #around: ClientHook;
  readonly #queue: Queue = { last: undefined };

  constructor(around: ClientHook) {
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
    const call = new ClientCall(request.target.pool.name, request.method, request.options.meta);
    const next = triesOf(request, call, before);
    const { methods, hasOwnSave } = request.target.pool.client.survey;
    const isOurs =
      request.method === 'save' &&
      request.target.session !== undefined &&
      methods !== undefined &&
      !hasOwnSave;
    const result = new Promise((resolve) =>
      resolve(request.isSave || isOurs ? next() : this.#around(call, next)),
    );
    result.catch(() => (request.hasFailed = true));
    if (request.reader.call === undefined) warnIfStalled(request, result);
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

/** The `next` of a hook. All its tries have the same key, and together they change the state at most once. */
function triesOf(
  request: CallRequest,
  call: ClientCall,
  before: Promise<unknown> | undefined,
): () => Promise<unknown> {
  const { session } = request.target;
  let ready = before;
  let stateBefore: number | undefined;
  const begin = async (outgoing: OutgoingCall, turn: typeof ready): Promise<void> => {
    if (turn !== undefined) await turn;
    const earlier = request.lastBegun;
    const isOrdered = session !== undefined || request.reader.isIterated || earlier?.hasSteps === true;
    const outcome = earlier !== undefined && isOrdered ? await earlier.outcome : undefined;
    const hasCounted = outcome !== undefined && 'result' in outcome && session?.stateNumber !== stateBefore;
    // A stream that was cancelled has ended early, so its result does not say that the reader has all of it.
    if (hasCounted && request.reader.isIterated) {
      const message = `${request.method}: a hook cannot retry a stream that has changed the state. Make a new call instead of calling 'next' again.`;
      outgoing.onEnd({ failure: { code: callFailures.stateConflict, message }, done: true });
    } else if (hasCounted || (outcome !== undefined && earlier?.isFinished === true)) outgoing.onEnd(outcome);
    else if (request.upload?.hasBegun === true) {
      const cause = await earlier?.result.then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      outgoing.failWithoutUpload(cause);
    } else if (outgoing.begin(earlier)) {
      stateBefore = session?.stateNumber;
      request.lastBegun = outgoing;
    }
  };
  return function next(): Promise<unknown> {
    checkMeta(call.meta);
    const { reader } = request;
    // Only one try can feed the reader or read the upload. An overlapping one is needed only if that fails.
    const isExclusive = reader.isIterated || reader.isStream || request.upload !== undefined;
    if (isExclusive && reader.call?.isSettled === false) return reader.call.result.catch(next);
    const outgoing = new OutgoingCall(request, call);
    ready = begin(outgoing, ready);
    return isExclusive ? outgoing.result : resultOfHedgedTry(request, outgoing);
  };
}

/**
 * A try that leaves the call unfinished shares the result of another one that is still open. That one may complete the call, and a caller
 * who then repeated it in order to resume it would run all steps again.
 */
function resultOfHedgedTry(request: CallRequest, outgoing: OutgoingCall): Promise<unknown> {
  const result: Promise<unknown> = outgoing.result.then(onSuccess, onFailure);
  return result;

  async function onFailure(thrown: unknown): Promise<unknown> {
    if (!isUnfinished(thrown) || request.reader.isStream) return fail(thrown);
    const others = request.reader.call?.openTries() ?? [];
    const earlierFailure = request.lastHeldFailure;
    const released = deferred();
    request.lastHeldFailure = released.promise;
    try {
      // If all fail, the last try that was sent knows most about the steps.
      const lastResult = (): Promise<unknown> => (request.lastBegun ?? outgoing).result;
      return await Promise.any(others.map((other) => other.result)).catch(lastResult);
    } catch (last) {
      await earlierFailure;
      return fail(isUnfinished(last) ? CallError.withDoneOf(thrown, last) : last);
    } finally {
      released.resolve();
    }
  }

  function onSuccess(value: unknown): unknown {
    // Released programs may let a call complete in the background on purpose, so it is not cancelled.
    if (request.hasFailed && outgoing.hasSteps)
      warnOnce(
        `${request.method}: a call with steps has completed after a client's 'around' hook threw, so repeating it would run its steps again. Await every 'next()' in the hook, and limit the call with 'timeoutMs' or 'signal'.`,
        'Warning',
      );
    return value;
  }

  function fail(thrown: unknown): never {
    // Closing a client must not crash the process because a hook has not awaited its try.
    if (thrown instanceof CallError && thrown.code === callFailures.closed) result.catch(() => undefined);
    throw thrown;
  }
}

function isUnfinished(thrown: unknown): thrown is CallError {
  return thrown instanceof CallError && thrown.unfinished === true;
}
