import { onAbort, sleep } from '@rserpool/runtime';
import type { PoolElementParameter } from '@rserpool/wire';
import type { PoolUser } from './pool-user.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** Our registrars report changes of a pool that they know. RSPLIB's do not, so they are asked this often. */
const askIntervalMs = { known: 5_000, unknown: 1_000 };

type Watch = AsyncGenerator<readonly PoolElementParameter[], undefined>;

/**
 * Yields the members of a pool, and again when they change.
 * @param newUser creates a client that subscribes to pools, and that its signal closes
 * @param signals each of them ends the watch
 */
export function watchPool(
  newUser: (signal: AbortSignal) => PoolUser,
  pool: string,
  signals: readonly (AbortSignal | undefined)[],
): Watch {
  const ended = new AbortController();
  async function* run(): Watch {
    for (const signal of signals) {
      const unsubscribe = onAbort(signal, () => ended.abort());
      onAbort(ended.signal, unsubscribe);
    }
    try {
      return yield* changesOf(newUser(ended.signal), pool, ended.signal);
    } finally {
      ended.abort();
    }
  }
  const watch = run();
  // A generator queues these two calls behind a pending `next`, which would wait for the pool's next change.
  const [finish, fail] = [watch.return.bind(watch), watch.throw.bind(watch)];
  watch.return = (value) => {
    ended.abort();
    return finish(value);
  };
  watch.throw = (error) => {
    ended.abort();
    return fail(error);
  };
  return watch;
}

async function* changesOf(user: PoolUser, pool: string, signal: AbortSignal): Watch {
  let pause = new AbortController();
  user.on('event', ({ type }) => {
    if (type === 'pool-changed' || type === 'home-found') pause.abort();
  });
  let known: string | undefined;
  try {
    while (!signal.aborted) {
      pause = new AbortController(); // before the question, so that no change is missed
      const view = await user.members(pool, { signal }).catch(unlessSilent);
      const members = view
        ?.map(({ element }) => element)
        .sort((one, other) => one.elementId - other.elementId);
      const now = JSON.stringify(members?.map(({ elementId, userTransport }) => [elementId, userTransport]));
      if (members !== undefined && now !== known) yield structuredClone(members);
      known = members === undefined ? known : now;
      const isUnknown = view?.every(({ standing }) => standing === 'unconfirmed') === true;
      const waitMs = isUnknown ? askIntervalMs.unknown : askIntervalMs.known;
      await sleep(waitMs, undefined, { signal: AbortSignal.any([signal, pause.signal]) }).catch(
        () => undefined,
      ); // a change ends the pause
    }
  } finally {
    await user.close();
  }
  return undefined;
}

/** The log says when no registrar answers. */
function unlessSilent(thrown: unknown): undefined {
  const { code } = RSerPoolError.from(thrown);
  if (code !== ErrorCode.noRegistrar && code !== ErrorCode.aborted && code !== ErrorCode.closed) throw thrown;
}
